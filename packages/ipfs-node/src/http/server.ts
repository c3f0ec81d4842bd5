import { createServer, STATUS_CODES } from 'node:http'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { bindOptions, httpAddress } from '@ipfs-cluster/p2p/multiaddr'
import type { TcpAddress } from '@ipfs-cluster/p2p/multiaddr'
import { limitConnections, networkOf, PipelineQueue, withTimeShare } from '@ipfs-cluster/runtime'
import { codeOf, messageOf, StartError } from '../errors.ts'

/** Milliseconds that a stopping server waits for running requests. */
const CLOSE_GRACE_MS = 1000
/**
 * Milliseconds until an idle connection is closed: longer than most clients keep one, so that they never use a closed
 * one.
 */
const KEEP_ALIVE_MS = 72_000

/** Responds to a request. It reads the body as a stream. */
export type RequestHandler = (request: IncomingMessage, response: ServerResponse) => Promise<void>

/** @param maxHeaderSize - bytes of the URL and the headers; the query of an RPC request may contain hundreds of CIDs */
export function httpServer(handle: RequestHandler, maxHeaderSize: number = 1 << 20): Server {
  const options = {
    maxHeaderSize,
    headersTimeout: 60_000,
    // Uploads and pins have no time limit.
    requestTimeout: 0,
    keepAliveTimeout: KEEP_ALIVE_MS
  }
  const pipeline = new PipelineQueue()
  const server = createServer(options, (request, response) => {
    pipeline
      .waitForTurn(request, response)
      .then(() => withTimeShare(networkOf(request.socket.remoteAddress) ?? 'local', () => handle(request, response)))
      .catch(() => response.destroy())
  })
  limitConnections(server)
  server.on('clientError', (error, socket) => refuseMalformed(error, socket as Socket, maxHeaderSize))
  return server
}

/** Responds to input that node:http cannot parse. Its own responses have no body, and so give no reason. */
function refuseMalformed(error: Error, socket: Socket, maxHeaderSize: number): void {
  const refusal = (status: number, reason: string): string =>
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n${reason}\n`
  if (codeOf(error) === 'HPE_HEADER_OVERFLOW') {
    // The parser reports each further piece of input too. That input is read, or a reset could discard the response.
    if (!socket.writable) return
    socket.end(refusal(431, `the URL and the headers exceed ${maxHeaderSize} bytes. Shorten them`))
    setTimeout(() => socket.destroy(), CLOSE_GRACE_MS).unref()
    return
  }
  // On a connection that was used before, the text could end up inside another response.
  if (socket.writable && socket.bytesWritten === 0)
    socket.write(refusal(codeOf(error) === 'ERR_HTTP_REQUEST_TIMEOUT' ? 408 : 400, error.message))
  socket.destroy()
}

/**
 * Listens on a multiaddr such as `/ip4/127.0.0.1/tcp/5001`.
 *
 * @param flag - option of the address, for error messages
 * @returns the port, which the system chooses if the address specifies port 0
 * @throws StartError if the address is invalid or in use
 */
export async function listen(server: Server, address: string, flag: string): Promise<number> {
  const tcp = hostAndPort(address, flag)
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  try {
    const { host, port } = await bindOptions(tcp)
    server.once('error', reject).listen({ host, port }, resolve)
    await promise
  } catch (err) {
    const reason = codeOf(err) === 'EADDRINUSE' ? 'address in use by another program' : messageOf(err)
    throw new StartError(`cannot listen on ${address}: ${reason}`, { cause: err })
  } finally {
    server.off('error', reject)
  }
  return portOf(server)
}

/** Port of a listening server. */
export function portOf(server: Server): number {
  return (server.address() as AddressInfo).port
}

/** Stops a server, and closes connections whose requests do not end within {@link CLOSE_GRACE_MS}. */
export async function closeServer(server: Server): Promise<void> {
  const timer = setTimeout(() => server.closeAllConnections(), CLOSE_GRACE_MS)
  await new Promise<void>((resolve) => server.close(() => resolve()))
  clearTimeout(timer)
}

/** Replaces the port in a multiaddr. */
export function withPort(address: string, port: number): string {
  return address.replace(/\/tcp\/\d+/, `/tcp/${port}`)
}

function hostAndPort(address: string, flag: string): TcpAddress {
  try {
    const tcp = httpAddress(address)
    if (tcp !== undefined) return tcp
  } catch {
    // The error below also covers an address that cannot be parsed.
  }
  throw new StartError(`${flag}: ${JSON.stringify(address)} is not an address such as /ip4/127.0.0.1/tcp/5001`)
}
