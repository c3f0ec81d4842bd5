import { once } from 'node:events'
import { createServer, request as send } from 'node:http'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'

/**
 * - `hang`: the call gets no response, and does not reach the node;
 * - `fail`: it gets an error at once;
 * - `stall`: it reaches the node, but the response stops in the middle of its first chunk.
 */
export const RPC_FAULTS = ['hang', 'fail', 'stall'] as const

/** With `absent`, the node seems to lack the command. */
export type RpcFault = (typeof RPC_FAULTS)[number] | 'absent'

const ERROR = JSON.stringify({ Message: 'input/output error', Code: 0, Type: 'error' })

/** A proxy for the RPC API of an IPFS node, which injects faults into single commands. */
export class FaultyRpc implements AsyncDisposable {
  /** The fault of each command, such as `pin/add`. Removing a fault does not resume the calls that it has stopped. */
  readonly faults = new Map<string, RpcFault>()
  /** By command, texts or bytes that fail a call if its URL or its body contains one of them. */
  readonly refused = new Map<string, readonly (string | Buffer)[]>()
  /** All commands that were called. */
  readonly called = new Set<string>()
  /** The commands that have met a fault. */
  readonly hit = new Set<string>()
  readonly #server: Server = createServer((request, response) => this.#handle(request, response))
  readonly #nodePort: number

  private constructor(nodePort: number) {
    this.#nodePort = nodePort
  }

  /** @param node - URL of the RPC API on 127.0.0.1 */
  static async start(node: string): Promise<FaultyRpc> {
    const proxy = new FaultyRpc(Number(new URL(node).port))
    proxy.#server.requestTimeout = 0
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening')
    return proxy
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  get multiaddress(): string {
    return `/ip4/127.0.0.1/tcp/${this.port}`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.close().closeAllConnections()
    await once(this.#server, 'close')
  }

  #handle(request: IncomingMessage, response: ServerResponse): void {
    const command = new URL(request.url ?? '', 'http://ipfs').pathname.replace('/api/v0/', '')
    const fault = this.faults.get(command)
    this.called.add(command)
    if (this.refused.has(command)) return void this.#screen(command, request, response).catch(() => response.destroy())
    if (fault !== undefined) this.hit.add(command)
    if (fault === undefined || fault === 'stall') return this.#forward(request, response, fault === 'stall')
    request.resume()
    if (fault === 'fail') response.writeHead(500, { 'content-type': 'application/json' }).end(ERROR)
    if (fault === 'absent') response.writeHead(404).end('404 page not found')
  }

  async #screen(command: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await buffer(request)
    const call = Buffer.concat([Buffer.from(request.url ?? ''), body])
    if (this.refused.get(command)?.some((each) => call.includes(each)) !== true)
      return this.#forward(request, response, false, Readable.from([body]))
    this.hit.add(command)
    response.writeHead(500, { 'content-type': 'application/json' }).end(ERROR)
  }

  #forward(request: IncomingMessage, response: ServerResponse, stalls: boolean, body: Readable = request): void {
    const { method, url: path, headers } = request
    const upstream = send({ host: '127.0.0.1', port: this.#nodePort, agent: false, method, path, headers })
    upstream.on('error', () => response.headersSent || response.destroy())
    upstream.once('response', (reply) => void relay(reply, response, stalls).catch(() => response.destroy()))
    response.once('close', () => upstream.destroy())
    upstream.flushHeaders()
    body.pipe(upstream)
  }
}

async function relay(reply: IncomingMessage, response: ServerResponse, stalls: boolean): Promise<void> {
  response.writeHead(reply.statusCode ?? 502, reply.headers).flushHeaders()
  if (stalls) {
    reply.once('data', (chunk: Buffer) => response.write(chunk.subarray(0, chunk.length / 2)))
    reply.on('error', () => {})
    return
  }
  await pipeline(reply, response, { end: false })
  response.addTrailers(reply.trailers)
  response.end()
}
