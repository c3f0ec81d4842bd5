import { hasherOf, HASH_CODES } from '@ipfs-cluster/dag'
import { createServer } from 'node:http'
import { once } from 'node:events'
import { parseMultipart } from '@ipfs-cluster/multipart'
import { CarBlockIterator } from '@ipld/car'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'

export type Handler = (request: IncomingMessage, response: ServerResponse, query: URLSearchParams) => unknown

export const FAKE_ID = '12D3KooWAk2z2zZL2UeA69uzy7WHGC9JFJ4LHuJy27BhWwGppLXw'

/** In-memory server for the RPC commands that a connector uses. Tests can replace the handler of each command. */
export class FakeKubo {
  readonly #server: Server
  readonly #handlers = new Map<string, Handler>()
  /** Commands with their queries, in the order of the calls. */
  readonly calls: string[] = []
  readonly blocks = new Map<string, Uint8Array>()
  readonly pins = new Map<string, string>()

  private constructor(server: Server) {
    this.#server = server
    this.#addHandlers()
    server.on('request', (request, response) => {
      const url = new URL(request.url ?? '', 'http://x')
      const path = url.pathname.replace('/api/v0/', '')
      this.calls.push(path + url.search)
      const handler = this.#handlers.get(path)
      if (handler === undefined) {
        response.writeHead(404, { 'content-type': 'text/plain' }).end('404 page not found\n')
        return
      }
      Promise.resolve(handler(request, response, url.searchParams)).catch((err: unknown) => {
        if (!response.headersSent) fail(response, err instanceof Error ? err.message : String(err))
      })
    })
  }

  /** @param path - path of a Unix socket; without it, the server listens on any free TCP port */
  static async start(path?: string): Promise<FakeKubo> {
    const server = createServer()
    if (path === undefined) server.listen(0, '127.0.0.1')
    else server.listen(path)
    await once(server, 'listening')
    return new FakeKubo(server)
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  get multiaddress(): string {
    return `/ip4/127.0.0.1/tcp/${this.port}`
  }

  /** Replaces the handler of a command, or removes the command. */
  on(path: string, handler: Handler | undefined): void {
    if (handler === undefined) this.#handlers.delete(path)
    else this.#handlers.set(path, handler)
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections()
    this.#server.close()
    await once(this.#server, 'close').catch(() => {})
  }

  #addHandlers(): void {
    this.on('id', (_, response) =>
      json(response, { ID: FAKE_ID, Addresses: [`/ip4/127.0.0.1/tcp/4001/p2p/${FAKE_ID}`] })
    )
    this.on('pin/add', (_, response, query) => {
      const recursive = query.get('recursive') !== 'false'
      this.pins.set(query.get('arg') ?? '', recursive ? 'recursive' : 'direct')
      json(response, { Progress: 1 }, { Progress: 2 }, { Pins: [query.get('arg')] })
    })
    this.on('pin/rm', (_, response, query) => {
      if (this.pins.delete(query.get('arg') ?? '')) json(response, { Pins: [query.get('arg')] })
      else fail(response, 'not pinned or pinned indirectly')
    })
    this.on('pin/update', (_, response, query) => {
      const [from = '', to = ''] = query.getAll('arg')
      if (this.pins.get(from) !== 'recursive') return fail(response, "'from' cid was not recursively pinned already")
      this.pins.set(to, 'recursive')
      return json(response, { Pins: [`/ipfs/${from}`, `/ipfs/${to}`] })
    })
    this.on('pin/ls', (_, response, query) => this.#list(response, query))
    this.on('block/get', (_, response, query) => {
      const data = this.blocks.get(keyOf(CID.parse(query.get('arg') ?? '')))
      return data === undefined
        ? fail(response, 'block was not found locally (offline): ipld: could not find')
        : response.end(data)
    })
    this.on('block/put', async (request, response, query) => {
      const [data = new Uint8Array(0)] = await filesOf(request)
      const name = query.get('mhtype') ?? 'sha2-256'
      const digest = Digest.create(HASH_CODES.get(name) ?? 0, hasherOf(name)!.digest(data))
      const cid = CID.createV1(query.get('cid-codec') === 'dag-pb' ? 0x70 : 0x55, digest)
      this.blocks.set(keyOf(cid), data)
      json(response, { Key: cid.toString(), Size: data.length })
    })
    this.on('block/rm', (_, response, query) => {
      const removed = query.getAll('arg').map((cid) => {
        if (this.pins.has(cid)) return { Hash: cid, Error: 'pinned: recursive' }
        this.blocks.delete(keyOf(CID.parse(cid)))
        return { Hash: cid }
      })
      json(response, ...removed)
    })
    this.on('dag/import', async (request, response, query) => {
      if (request.headers['content-type'] === undefined) return fail(response, "file argument 'path' is required", 400)
      let count = 0
      let bytes = 0
      const roots: CID[] = []
      for (const file of await filesOf(request)) {
        const car = await CarBlockIterator.fromBytes(file)
        roots.push(...(await car.getRoots()))
        for await (const { cid, bytes: data } of car) {
          this.blocks.set(keyOf(cid), data)
          count++
          bytes += data.length
        }
      }
      const pinned = query.get('pin-roots') === 'true' ? roots : []
      for (const root of pinned) this.pins.set(root.toString(), 'recursive')
      const stats = { Stats: { BlockCount: count, BlockBytesCount: bytes } }
      return json(
        response,
        ...pinned.map((root) => ({ Root: { Cid: { '/': root.toString() }, PinErrorMsg: '' } })),
        stats
      )
    })
    this.on('repo/stat', (_, response) => response.end('{"RepoSize":12345,"StorageMax":18446744073709551615}\n'))
    this.on('repo/gc', (_, response) => {
      const keys = [...this.blocks.keys()].map((key) => CID.createV1(0x55, Digest.decode(Buffer.from(key, 'hex'))))
      this.blocks.clear()
      json(response, ...keys.map((cid) => ({ Key: { '/': cid.toString() } })))
    })
    this.on('resolve', (_, response, query) => {
      const path = query.get('arg') ?? ''
      if (path.endsWith('/missing')) return fail(response, 'no link named "missing" under bafkqaaa')
      return json(response, { Path: '/ipfs/bafkqaaa' })
    })
    this.on('swarm/peers', (_, response) =>
      json(response, { Peers: [{ Addr: '/ip4/127.0.0.1/tcp/1', Peer: FAKE_ID }] })
    )
    this.on('swarm/connect', (_, response, query) => {
      if (query.get('arg')?.includes('/tcp/9/')) return fail(response, 'connect failure')
      return json(response, { Strings: ['connect success'] })
    })
  }

  /** Like a Kubo, ends with an error at the first CID without a pin. */
  #lookUp(response: ServerResponse, cids: readonly string[], type: string | null): void {
    const count = cids.findIndex((cid) => this.pins.get(cid) !== type)
    const message = `path '${cids[count]}' is not pinned`
    if (count === 0) return fail(response, message)
    const pinned = count < 0 ? cids : cids.slice(0, count)
    response.writeHead(200, { 'content-type': 'application/json', trailer: 'X-Stream-Error' })
    response.write(pinned.map((cid) => `${JSON.stringify({ Cid: cid, Type: this.pins.get(cid) })}\n`).join(''))
    if (count > 0) response.addTrailers({ 'X-Stream-Error': message })
    response.end()
  }

  #list(response: ServerResponse, query: URLSearchParams): void {
    const cids = query.getAll('arg')
    if (cids.length > 0) return this.#lookUp(response, cids, query.get('type'))
    const pins = [...this.pins].filter(([, type]) => type === query.get('type'))
    return json(response, ...pins.map(([cid, type]) => ({ Cid: cid, Type: type })))
  }
}

/** Responds with a line of JSON for each document. */
export function json(response: ServerResponse, ...documents: unknown[]): void {
  response.setHeader('content-type', 'application/json')
  response.end(documents.map((document) => `${JSON.stringify(document)}\n`).join(''))
}

/** Responds with an error in Kubo's form. */
export function fail(response: ServerResponse, message: string, status = 500): void {
  response.writeHead(status, { 'content-type': 'application/json' })
  response.end(JSON.stringify({ Message: message, Code: 0, Type: 'error' }))
}

/** Reads the files of a multipart body. */
async function filesOf(request: IncomingMessage): Promise<Uint8Array[]> {
  const boundary = /boundary=(.*)/.exec(request.headers['content-type'] ?? '')?.[1] ?? ''
  const files: Uint8Array[] = []
  for await (const { body } of parseMultipart(request, boundary)) {
    files.push(Buffer.concat((await Array.fromAsync(body)).flat()))
  }
  return files
}

function keyOf(cid: CID): string {
  return Buffer.from(cid.multihash.bytes).toString('hex')
}
