import { createServer } from 'node:http'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'

/** HTTP server that sends canned responses in the format of a peer. */
export interface CannedPeer extends AsyncDisposable {
  readonly port: number
  /** Multiaddress of the server. */
  readonly host: string
  /** Method and path of each request, such as `GET /id`. */
  readonly requests: readonly string[]
  /** Bodies of the requests, in the same order. */
  readonly bodies: readonly string[]
}

/** Stream of documents, single document, or function that writes the response. */
export type CannedResponse =
  | { readonly stream: readonly unknown[]; readonly error?: string }
  | { readonly document: unknown; readonly status?: number }
  | ((request: IncomingMessage, response: ServerResponse) => void)

/** @param respond - gets the method and the path with its query */
export async function cannedPeer(respond: (request: string) => CannedResponse): Promise<CannedPeer> {
  const requests: string[] = []
  const bodies: string[] = []
  const server = createServer((request, response) => {
    const index = requests.push(`${request.method} ${request.url}`) - 1
    bodies.push('')
    request.on('data', (chunk: Buffer) => (bodies[index] += chunk.toString()))
    request.on('end', () => send(respond(`${request.method} ${request.url}`), request, response))
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  return {
    port,
    host: `/ip4/127.0.0.1/tcp/${port}`,
    requests,
    bodies,
    async [Symbol.asyncDispose]() {
      server.closeAllConnections()
      await new Promise((resolve) => server.close(resolve))
    }
  }
}

function send(content: CannedResponse, request: IncomingMessage, response: ServerResponse): void {
  if (typeof content === 'function') {
    content(request, response)
    return
  }
  if ('document' in content) {
    response.writeHead(content.status ?? 200, { 'content-type': 'application/json' })
    response.end(toText(content.document))
    return
  }
  const { stream, error = '' } = content
  if (stream.length === 0 && error === '') {
    response.writeHead(204).end()
    return
  }
  response.writeHead(200, { trailer: 'X-Stream-Error' })
  for (const document of stream) response.write(toText(document))
  response.addTrailers({ 'X-Stream-Error': error })
  response.end()
}

/** Strings are documents in JSON already. */
function toText(document: unknown): string {
  return `${typeof document === 'string' ? document : JSON.stringify(document)}\n`
}
