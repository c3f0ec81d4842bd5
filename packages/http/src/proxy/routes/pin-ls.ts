import { ClusterError, isReleased, quote, tryParseCid } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { document } from '../../reply/reply.ts'
import type { Reply } from '../../reply/reply.ts'
import { STREAM_CHUNK } from '../../reply/defaults.ts'
import type { Route } from '../../routing/route.ts'
import { commandRoutes, readPath } from '../route.ts'
import type { CommandRequest, ProxyContext } from '../route.ts'

const TYPES = ['all', 'recursive', 'direct', 'indirect'] as const

/** Options of the list of pins. */
interface Listing {
  readonly type: (typeof TYPES)[number]
  readonly isStream: boolean
  /** True to include the names of pins. */
  readonly hasNames: boolean
  /** Text that the name of a pin must contain. An empty text matches any name. */
  readonly name: string
  readonly encodeCid: CommandRequest['encodeCid']
}

function readListing({ query, encodeCid }: CommandRequest): Listing {
  const text = query.get('type') || 'all'
  const type = TYPES.find((word) => word === text)
  if (type === undefined) {
    const message = `invalid type '${text}', must be one of {direct, indirect, recursive, all}`
    throw new ClusterError('ERR_BAD_REQUEST', message)
  }
  const name = query.get('name') ?? ''
  const hasNames = query.bool('names') === true || name !== ''
  return { type, isStream: query.bool('stream') === true, hasNames, name, encodeCid }
}

/** Lists the pinset of the cluster. Without `waitForPins`, that includes pins that no peer has pinned yet. */
export const pinLsRoutes: readonly Route<ProxyContext>[] = commandRoutes({
  name: 'pinLs',
  command: 'pin/ls',
  isBulk: true,
  access: 'status:read',
  summary: 'Lists the pins of the cluster, including those that no peer has pinned yet',
  handle: async (context, request) => {
    const { cluster, waitForPins } = context
    const { args, params, signal } = request
    const listing = readListing(request)
    // The Go release treats an empty `arg` as absent.
    if (args.join('') === '' && params['arg'] === undefined)
      return list((waitForPins ? cluster.confirmed : cluster.state).list({ signal }), listing)
    // As in Kubo, `name` does not filter arguments.
    const options = { ...listing, name: '' }
    const pins = findEach(context, args, options, signal)
    if (options.isStream && args.length > 1) return list(pins, options)
    const encode = options.isStream ? pinObject : pinMember
    const text = [...new Set(await Array.fromAsync(pins, (pin) => encode(pin, options)))].join(',')
    return document(options.isStream ? text : `{"Keys":{${text}}}`)
  }
})

async function* findEach(
  context: ProxyContext,
  args: readonly string[],
  options: Listing,
  signal: AbortSignal
): AsyncGenerator<Pin, void, undefined> {
  for (const arg of args) {
    const pin = await find(context, await readArgument(context.cluster, arg, signal), signal)
    if (pin === undefined || !isListed(pin, options)) {
      throw new ClusterError('ERR_NOT_PINNED', `Error: path '${arg}' is not pinned`)
    }
    yield pin
  }
}

async function readArgument(cluster: ProxyContext['cluster'], arg: string, signal: AbortSignal): Promise<CID> {
  const cid = tryParseCid(arg)
  if (cid !== undefined) return cid
  if (/^[^/:]+$/.test(arg)) throw new ClusterError('ERR_BAD_CID', 'invalid cid: selected encoding not supported')
  return cluster.resolve(readPath(arg, 'Error parsing IPFS Path'), { signal, allowDenied: true })
}

async function find({ cluster, waitForPins }: ProxyContext, cid: CID, signal: AbortSignal): Promise<Pin | undefined> {
  try {
    const pin = await cluster.pinGet(cid, { signal })
    return waitForPins && (await cluster.confirmed.check(pin, { signal })) !== undefined ? undefined : pin
  } catch (err) {
    if (err instanceof ClusterError && err.code === 'ERR_NOT_PINNED') return undefined
    throw err
  }
}

async function list(pins: AsyncIterable<Pin>, options: Listing): Promise<Reply> {
  if (options.isStream) return { kind: 'lines', status: 200, eager: true, lines: pinLines(pins, options) }
  return documentOrStream(keysMap(pins, options))
}

/** Responds with a single document. Only a large document is streamed, because a stream lacks `Content-Length`. */
async function documentOrStream(texts: AsyncGenerator<string, void, undefined>): Promise<Reply> {
  let start = ''
  for (;;) {
    const next = await texts.next()
    if (next.done === true) return document(start)
    start += next.value
    if (start.length > STREAM_CHUNK) break
  }
  return { kind: 'lines', status: 200, eager: true, resetOnError: true, lines: followedBy(start, texts) }
}

async function* followedBy(start: string, texts: AsyncIterable<string>): AsyncGenerator<string, void, undefined> {
  yield start
  yield* texts
  yield '\n'
}

async function* pinLines(pins: AsyncIterable<Pin>, options: Listing): AsyncGenerator<string, void, undefined> {
  for await (const pin of pins) if (isListed(pin, options)) yield `${pinObject(pin, options)}\n`
}

async function* keysMap(pins: AsyncIterable<Pin>, options: Listing): AsyncGenerator<string, void, undefined> {
  yield '{"Keys":{'
  let separator = ''
  for await (const pin of pins) {
    if (!isListed(pin, options)) continue
    yield separator + pinMember(pin, options)
    separator = ','
  }
  yield '}}'
}

function isListed(pin: Pin, options: Listing): boolean {
  return (options.type === 'all' || options.type === pin.mode) && pin.name.includes(options.name) && !isReleased(pin)
}

function pinObject(pin: Pin, options: Listing): string {
  return `{"Cid":"${options.encodeCid(pin.cid)}",${nameOf(pin, options)}"Type":"${pin.mode}"}`
}

function pinMember(pin: Pin, options: Listing): string {
  return `"${options.encodeCid(pin.cid)}":{${nameOf(pin, options)}"Type":"${pin.mode}"}`
}

function nameOf({ name }: Pin, { hasNames }: Listing): string {
  return hasNames && name !== '' ? `"Name":${quote(name)},` : ''
}
