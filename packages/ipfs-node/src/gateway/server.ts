import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { parsePath, resolve } from '@ipfs-cluster/dag/read'
import { GATEWAY_TIMEOUT_MS } from '../defaults.ts'
import { BlockNotFoundError, KuboError, messageOf, NoLinkError } from '../errors.ts'
import { httpServer } from '../http/server.ts'
import { refuse } from '../http/write.ts'
import type { Names } from '../names/names.ts'
import type { NodeComponents } from '../components.ts'
import { GatewayError } from './errors.ts'
import type { GatewayInit } from './interface.ts'
import { GatewayResponse } from './response.ts'
import { WELCOME } from './welcome.ts'

/** Read-only [path gateway](https://specs.ipfs.tech/http-gateways/path-gateway/). */
export function gatewayServer(node: NodeComponents, _init: GatewayInit = {}): Server {
  return httpServer(async (request, response) => {
    const { url = '/', method, headers } = request
    if (url.startsWith('/ipfs/')) await handle(node, request, response)
    else if (url.startsWith('/ipns/')) {
      if (node.names !== undefined) await handle(node, request, response, node.names)
      else refuse(response, 404, 'could not resolve name: only nodes with the profile "online" resolve names')
    } else if (url === '/' && method === 'GET' && headers.accept?.includes('text/html') === true) {
      response.writeHead(200, { 'Content-Type': 'text/html; charset=utf-8' }).end(WELCOME)
    } else refuse(response, 404, '404 page not found')
  })
}

async function handle(
  node: NodeComponents,
  request: IncomingMessage,
  response: ServerResponse,
  names?: Names
): Promise<void> {
  const disconnected = new AbortController()
  response.once('close', () => disconnected.abort(new Error('the client has disconnected')))
  const deadline = AbortSignal.timeout(GATEWAY_TIMEOUT_MS)
  try {
    if (request.method !== 'GET' && request.method !== 'HEAD') {
      response.setHeader('Allow', 'GET, HEAD')
      throw new GatewayError(405, `method ${String(request.method)} not allowed: the gateway is read-only`)
    }
    const url = new URL(request.url ?? '/', 'http://localhost')
    const path = decodePath(url.pathname)
    // The deadline applies to finding the content, not to reading it.
    const read = { signal: AbortSignal.any([disconnected.signal, deadline]) }
    const parsed = parsePath(names === undefined ? path : await names.resolve(path, read))
    const { cid, remainder } = await resolve(node.blocks, parsed, read)
    if (remainder.length > 0) throw new GatewayError(404, `${path} is a value inside a block, not a file`)
    const gatewayResponse = new GatewayResponse({
      node,
      request,
      response,
      url,
      path,
      cid,
      root: parsed.root,
      isMutable: names !== undefined
    })
    await gatewayResponse.send({ first: read, rest: { signal: disconnected.signal } })
  } catch (err) {
    fail(response, deadline.aborted && !disconnected.signal.aborted ? timeoutError(err) : err)
  }
}

function decodePath(pathname: string): string {
  try {
    return decodeURIComponent(pathname)
  } catch (err) {
    throw new GatewayError(400, 'invalid path: bad percent-encoding', { cause: err })
  }
}

function timeoutError(cause: unknown): GatewayError {
  return new GatewayError(504, `no node provided the content within ${GATEWAY_TIMEOUT_MS / 1000} s`, { cause })
}

function fail(response: ServerResponse, err: unknown): void {
  if (response.headersSent) {
    // The status is already sent, so only an aborted connection shows that the body is incomplete.
    response.destroy()
    return
  }
  const status = statusOf(err)
  response.writeHead(status, {
    'Content-Type': 'text/plain; charset=utf-8',
    'X-Content-Type-Options': 'nosniff',
    'Access-Control-Allow-Origin': '*'
  })
  response.end(`${messageOf(err)}\n`)
}

function statusOf(err: unknown): number {
  if (err instanceof GatewayError) return err.status
  if (err instanceof RangeError) return 416
  if (err instanceof BlockNotFoundError || err instanceof NoLinkError) return 404
  return err instanceof KuboError ? 400 : 500
}
