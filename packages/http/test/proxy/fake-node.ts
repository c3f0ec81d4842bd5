import { once } from 'node:events'
import { createServer } from 'node:http'
import type { IncomingMessage, RequestListener, Server, ServerResponse } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo } from 'node:net'

/** Origin that the fake node allows. */
export const FRIEND = 'http://friend.example'

/** Request to the fake node. */
export interface ReceivedRequest {
  method: string
  url: string
  headers: IncomingMessage['headers']
}

/** A fake Kubo: responds to preflights as Kubo does, and to commands as a test defines. */
export class FakeNode implements AsyncDisposable {
  readonly requests: ReceivedRequest[] = []
  readonly #server: Server
  readonly #handlers = new Map<string, RequestListener>()

  private constructor(tls?: { cert: Buffer; key: Buffer }) {
    const listener: RequestListener = (request, response) => this.#handle(request, response)
    this.#server = tls === undefined ? createServer(listener) : createTlsServer(tls, listener)
  }

  static async start(options: { path?: string; tls?: { cert: Buffer; key: Buffer } } = {}): Promise<FakeNode> {
    const node = new FakeNode(options.tls)
    if (options.path === undefined) node.#server.listen(0, '127.0.0.1')
    else node.#server.listen(options.path)
    await once(node.#server, 'listening')
    return node
  }

  get multiaddr(): string {
    const address = this.#server.address() as AddressInfo | string
    return typeof address === 'string' ? `/unix${address}` : `/ip4/127.0.0.1/tcp/${address.port}`
  }

  /** Sets the handler of a path below `/api/v0/`. */
  on(path: string, handler: RequestListener): void {
    this.#handlers.set(`/api/v0/${path}`, handler)
  }

  count(method: string): number {
    return this.requests.filter((request) => request.method === method).length
  }

  /** CORS preflights, without the OPTIONS requests that check credentials. */
  get preflights(): ReceivedRequest[] {
    return this.requests.filter(({ headers }) => 'access-control-request-method' in headers)
  }

  /** Closes the server and resets all connections. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#server.listening) return
    const closed = once(this.#server, 'close')
    this.#server.close()
    this.#server.closeAllConnections()
    await closed
  }

  #handle(request: IncomingMessage, response: ServerResponse): void {
    const { method = '', url = '', headers } = request
    this.requests.push({ method, url, headers })
    response.setHeader('Vary', 'Origin')
    response.setHeader('Access-Control-Expose-Headers', 'X-Stream-Output, X-Chunked-Output')
    response.setHeader('X-Extra', 'from the node')
    if (headers.origin === FRIEND) {
      response.setHeader('Access-Control-Allow-Origin', FRIEND).setHeader('Access-Control-Allow-Credentials', 'true')
    }
    const handler = this.#handlers.get(url.split('?', 1)[0] ?? '')
    if (method === 'OPTIONS') response.writeHead(204).end()
    else if (handler === undefined) response.writeHead(404).end('404 page not found\n')
    else handler(request, response)
  }
}
