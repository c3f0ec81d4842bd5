import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { base58btc } from 'multiformats/bases/base58'

/** A mock IPFS node, which pins everything immediately. Used to measure the cluster alone. */
export interface MockIpfs {
  port: number
  /** Number of pins. */
  readonly pinned: number
  /** Number of calls of each command. */
  readonly calls: ReadonlyMap<string, number>
  /** Header `traceparent` of the last call of each command; empty if there was none. */
  readonly traceparents: ReadonlyMap<string, string>
  /** Pins CIDs without a request. */
  hold(cids: Iterable<string>): void
  /** Never finishes a pin of these CIDs, like a node that finds no provider of them. */
  lack(cids: Iterable<string>): void
  /** Has providers of all CIDs again. */
  provide(): void
  /** Bytes of its repository. */
  repoSize: number
  /** Stops responding, like a node whose disk hangs. */
  hang(): void
  /** Responds again, also to pending requests. */
  resume(): void
  stop(): Promise<void>
}

interface Call {
  command: string
  query: URLSearchParams
  /** The first `arg`, without the prefix `/ipfs/`. */
  cid: string
  traceparent: string
}

type Pins = Map<string, 'recursive' | 'direct'>

/** State of a mock. */
interface Memory {
  readonly id: string
  readonly pins: Pins
  readonly pinSize: number | undefined
  /** CIDs without a provider. */
  /** The names of the pins, by CID. */
  readonly names: Map<string, string>
  readonly lacking: ReadonlySet<string>
  /** Number of calls of each command. */
  readonly calls: Map<string, number>
  repoSize: number
  readonly traceparents: Map<string, string>
}

/** Characters per write of a streamed response. */
const CHUNK_LENGTH = 64 * 1024

/** Bytes before the Ed25519 key in a peer ID. */
const ID_PREFIX = [0x00, 0x24, 0x08, 0x01, 0x12, 0x20]

export const MISSING_BLOCK = 'block was not found locally (offline)'

/** True for the calls with which a peer checks that its node runs pin commands. They name a block that does not exist. */
export function isProbe(command: string, query: URLSearchParams): boolean {
  return command.includes('pin/') && query.has('offline')
}

/**
 * Starts a mock on a port of 127.0.0.1. Default: a free port.
 *
 * @param pinSize - bytes that `pin/add` reports as its progress. By default, it reports none, like Kubo before 0.40
 */
export async function startMockIpfs(port = 0, pinSize?: number): Promise<MockIpfs> {
  const pins: Pins = new Map()
  const id = base58btc.baseEncode(Buffer.from([...ID_PREFIX, ...randomBytes(32)]))
  const lacking = new Set<string>()
  const calls = new Map<string, number>()
  const traceparents = new Map<string, string>()
  const memory = { id, pins, names: new Map<string, string>(), lacking, calls, traceparents, repoSize: 0, pinSize }
  let hanging: PromiseWithResolvers<void> | undefined
  const server = createServer((request, response) => {
    request.resume()
    request.once('end', () => {
      if (hanging === undefined) return answer(readCall(request), response, memory)
      void hanging.promise.then(() => response.destroyed || answer(readCall(request), response, memory))
    })
  })
  server.keepAliveTimeout = 60_000
  server.listen(port, '127.0.0.1')
  await once(server, 'listening')
  return {
    port: (server.address() as AddressInfo).port,
    get pinned() {
      return pins.size
    },
    calls,
    traceparents,
    hold: (cids) => {
      for (const cid of cids) pins.set(cid, 'recursive')
    },
    lack: (cids) => {
      for (const cid of cids) lacking.add(cid)
    },
    provide: () => lacking.clear(),
    get repoSize() {
      return memory.repoSize
    },
    set repoSize(bytes) {
      memory.repoSize = bytes
    },
    hang: () => {
      hanging ??= Promise.withResolvers()
    },
    resume: () => {
      hanging?.resolve()
      hanging = undefined
    },
    stop: async () => await stop(server)
  }
}

function readCall(request: IncomingMessage): Call {
  const url = new URL(request.url ?? '/', 'http://127.0.0.1')
  return {
    command: url.pathname.replace('/api/v0/', ''),
    query: url.searchParams,
    cid: bare(url.searchParams.get('arg') ?? ''),
    traceparent: String(request.headers['traceparent'] ?? '')
  }
}

function bare(path: string): string {
  return path.replace(/^\/ipfs\//, '')
}

function answer(
  call: Call,
  response: ServerResponse,
  { id, pins, names, lacking, calls, traceparents, repoSize, pinSize }: Memory
): void {
  const { command, cid, query, traceparent } = call
  traceparents.set(command, traceparent)
  calls.set(command, (calls.get(command) ?? 0) + 1)
  const json = (value: unknown, status = 200): void => {
    response.writeHead(status, { 'Content-Type': 'application/json' })
    response.end(`${JSON.stringify(value)}\n`)
  }
  if (isProbe(command, query)) return json(failure(MISSING_BLOCK), 500)
  switch (command) {
    case 'id':
      return json({ ID: id, Addresses: [], AgentVersion: 'mock', ProtocolVersion: '' })
    case 'version':
      return json({ Version: '0.40.0', Commit: '', Repo: '18', System: '', Golang: '' })
    case 'pin/add':
      if (lacking.has(cid)) return
      names.set(cid, query.get('name') ?? '')
      pins.set(cid, query.get('recursive') === 'false' ? 'direct' : 'recursive')
      return json({ Pins: [cid], Bytes: pinSize })
    case 'pin/update':
      pins.set(bare(query.getAll('arg')[1] ?? ''), 'recursive')
      return json({ Pins: query.getAll('arg') })
    case 'pin/rm':
      return pins.delete(cid) ? json({ Pins: [cid] }) : json(failure('not pinned or pinned indirectly'), 500)
    case 'pin/ls':
      return cid === '' ? listPins(call, response, pins) : lookUp(call, response, pins, names)
    case 'repo/stat':
      return json({ RepoSize: repoSize, StorageMax: 10_000_000_000, NumObjects: 0 })
    case 'swarm/peers':
      return json({ Peers: [] })
    case 'swarm/connect':
      return json({ Strings: [`connect ${cid} success`] })
    case 'diag/cmds':
      return json(Object.fromEntries(calls))
    case 'config':
      return json({ Key: cid, Value: 10_000_000_000 })
    default:
      return json(failure(`command not found: ${command}`), 404)
  }
}

/** Like a Kubo, ends with an error at the first CID without such a pin. The format of streamed responses differs. */
function lookUp({ query }: Call, response: ServerResponse, pins: Pins, names: Memory['names']): void {
  const cids = query.getAll('arg').map(bare)
  const count = cids.findIndex((cid) => !isWanted(pins.get(cid), query))
  const message = `path '${cids[count]}' is not pinned`
  const isStream = query.get('stream') === 'true'
  const headers = { 'Content-Type': 'application/json' }
  if (count === 0 || (count > 0 && !isStream)) {
    response.writeHead(500, headers).end(`${JSON.stringify(failure(message))}\n`)
    return
  }
  const pinned = count < 0 ? cids : cids.slice(0, count)
  const keys = Object.fromEntries(pinned.map((cid) => [cid, { Type: pins.get(cid) }]))
  const nameOf = (cid: string): string | undefined => (query.get('names') === 'true' ? names.get(cid) : undefined)
  const objects = isStream
    ? pinned.map((cid) => ({ Cid: cid, Type: pins.get(cid), Name: nameOf(cid) }))
    : [{ Keys: keys }]
  response.writeHead(200, { ...headers, Trailer: 'X-Stream-Error' })
  response.write(objects.map((object) => `${JSON.stringify(object)}\n`).join(''))
  if (count > 0) response.addTrailers({ 'X-Stream-Error': message })
  response.end()
}

function listPins({ query }: Call, response: ServerResponse, pins: Pins): void {
  response.writeHead(200, { 'Content-Type': 'application/json', 'X-Chunked-Output': '1' })
  // Ignore peers that disconnect.
  pipeline(Readable.from(pinLines(query, pins)), response).catch(() => {})
}

/**
 * Lines of a listing, many per chunk: a million small writes overload the socket. After each of them the tests that share this
 * process get a turn.
 */
async function* pinLines(query: URLSearchParams, pins: Pins): AsyncGenerator<string> {
  let text = ''
  for (const [cid, type] of pins) {
    if (!isWanted(type, query)) continue
    text += `{"Cid":"${cid}","Type":"${type}"}\n`
    if (text.length < CHUNK_LENGTH) continue
    yield text
    text = ''
    await new Promise(setImmediate)
  }
  if (text !== '') yield text
}

function isWanted(type: string | undefined, query: URLSearchParams): boolean {
  const wanted = query.get('type') ?? 'all'
  return type !== undefined && (wanted === 'all' || wanted === type)
}

function failure(message: string): object {
  return { Message: message, Code: 0, Type: 'error' }
}

async function stop(server: Server): Promise<void> {
  server.close()
  server.closeAllConnections()
  await once(server, 'close')
}
