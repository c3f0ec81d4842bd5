import { once } from 'node:events'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { ERROR_CODE_HEADER, nameToBytes } from '@ipfs-cluster/api'
import type { PeerInit } from '@ipfs-cluster/core'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterAll, afterEach, beforeAll, beforeEach } from '@jest/globals'
import { run } from './run.ts'

/** Changes the body of a response. Undefined breaks the connection. */
export type Tamper = (body: Buffer, url: string) => Buffer | undefined

/** A real peer behind a relay that can be dishonest, and a new home directory for each test. */
export class ServedContent {
  readonly peer: ServedPeer
  home = ''
  tamper: Tamper = (body) => body
  /** Changes the target of a request before the peer gets it. */
  rewrite: (url: string) => string = (url) => url
  /** A response waits for the result of this function. */
  hold: (url: string) => unknown = () => {}
  /** True for a request that gets the response of a peer that is at the user's limit. */
  isLimited: (url: string) => boolean | Promise<boolean> = () => false
  /** True for a request that gets the response of a reverse proxy without its peer. */
  isDown: (url: string) => boolean = () => false
  /** Of the last command. */
  traffic = { up: 0, down: 0, requests: [] as string[] }
  readonly #relay = createServer((incoming, response) => {
    const { url = '', method, headers } = incoming
    this.traffic.requests.push(url)
    const upstream = request(this.peer.root.url('rest') + this.rewrite(url), { method, headers }, (reply) => {
      const relay = async (original: Buffer): Promise<unknown> => {
        await this.hold(url)
        if (this.isDown(url)) return response.writeHead(502, { 'content-type': 'text/html' }).end('Bad Gateway')
        if (await this.isLimited(url)) {
          const headers = { 'content-type': 'application/json', [ERROR_CODE_HEADER]: 'ERR_RATE_LIMIT' }
          return response.writeHead(429, headers).end('{"code":429,"message":"your requests exceed the limit"}')
        }
        const body = this.tamper(original, url)
        const { 'content-length': _, ...others } = reply.headers
        this.traffic.down += body?.length ?? 0
        if (body === undefined) return response.destroy()
        response.writeHead(reply.statusCode!, others).addTrailers(reply.trailers)
        if (incoming.complete) return response.end(body)
        // Like the peer, the relay discards the rest of a refused upload. Otherwise, the client can get EPIPE.
        response.write(body)
        return incoming
          .unpipe(upstream)
          .resume()
          .once('end', () => response.end())
      }
      // A request that the client cancels aborts the reply.
      void buffer(reply).then(relay, () => response.destroy())
    })
    upstream.on('error', () => response.headersSent || response.destroy())
    response.on('close', () => response.writableFinished || upstream.destroy())
    incoming.on('data', (chunk: Buffer) => (this.traffic.up += chunk.length)).pipe(upstream)
  })

  /** @param network - what the peer reports of its node, which has the profile `loopback` in any case */
  constructor(network: Pick<PeerInit, 'ipfsNetwork'> = { ipfsNetwork: 'private' }) {
    const informers = { disk: {}, tags: { tags: { group: 'default' } } }
    this.peer = new ServedPeer(informers, { configure: (init) => ({ ...init, ...network }) })
    beforeAll(() => once(this.#relay.listen(0, '127.0.0.1'), 'listening'))
    afterAll(() => void this.#relay.close().closeAllConnections())
    beforeEach(async () => {
      this.home = await temporaryDirectory()
      this.tamper = (body) => body
      this.rewrite = (url) => url
      this.hold = () => {}
      this.isLimited = () => false
      this.isDown = () => false
    })
    afterEach(() => removeDirectory(this.home))
  }

  /** The address of the relay. */
  get host(): string {
    return `http://127.0.0.1:${(this.#relay.address() as AddressInfo).port}`
  }

  readonly at = (path: string): string => join(this.home, path)

  /** Like {@link at}, for a name that is not UTF-8. */
  readonly bytesAt = (path: string): Buffer => Buffer.from(nameToBytes(this.at(path)))

  /** Runs a command as the administrator, unless `env` has a token. */
  readonly ctl = (words: readonly string[], env: Record<string, string> = {}, stdin = ''): ReturnType<typeof run> => {
    this.traffic = { up: 0, down: 0, requests: [] }
    const credentials = 'CLUSTER_TOKEN' in env ? [] : ['--basic-auth', 'root:secret']
    return run(['--host', this.host, '--force-http', ...credentials, ...words], { HOME: this.home, ...env }, { stdin })
  }

  /** @returns the output of a command that must succeed */
  readonly outputOf: (...args: Parameters<ServedContent['ctl']>) => Promise<string> = async (...args) => {
    const { status, stdout, stderr } = await this.ctl(...args)
    if (status !== 0) throw new Error(`${args[0].join(' ')}: status ${status}: ${stdout}${stderr}`)
    return stdout.trim()
  }
}

/** Inverts the first byte of some bytes, wherever a response has them. */
export function corrupting(bytes: Uint8Array | string): Tamper {
  return (body) => {
    const at = body.indexOf(bytes)
    return at < 0 ? body : Buffer.from(body.with(at, body[at]! ^ 0xff))
  }
}
