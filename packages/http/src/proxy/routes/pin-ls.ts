import { ClusterError, isReleased, parseCidLazily, quote, tryParseCid } from '@ipfs-cluster/api'
import type { Pin, PinMode } from '@ipfs-cluster/api'
import { listViews } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { PinView } from '@ipfs-cluster/core/internal-do-not-import/state'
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

type ListedPin = Pick<Pin, 'cid' | 'mode' | 'name'>
type Batches = AsyncIterable<readonly ListedPin[]>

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
      return list(waitForPins ? singly(cluster.confirmed.list({ signal })) : pinset(cluster, signal), listing)
    // As in Kubo, `name` does not filter arguments.
    const options = { ...listing, name: '' }
    const pins = findEach(context, args, options, signal)
    if (options.isStream && args.length > 1) return list(singly(pins), options)
    const encode = options.isStream ? pinObject : pinMember
    const text = [...new Set(await Array.fromAsync(pins, (pin) => encode(pin, options)))].join(',')
    return document(options.isStream ? text : `{"Keys":{${text}}}`)
  }
})

/** Lists the pinset in batches, and decodes only what is printed. */
async function* pinset({ state }: ProxyContext['cluster'], signal: AbortSignal): Batches {
  for await (const views of listViews(state, { signal })) {
    // Only a pin that expires can have been released.
    const listed = views.filter(
      (view) => !view.isDamaged && !(view.expires && isReleased(view.decode({ lazyCid: true })))
    )
    yield listed.map((view) => new ViewedPin(view))
  }
}

class ViewedPin implements ListedPin {
  readonly cid: CID
  readonly mode: PinMode
  readonly #view: PinView

  constructor(view: PinView) {
    this.cid = parseCidLazily(view.cid)
    this.mode = view.maxDepth === 0 ? 'direct' : 'recursive'
    this.#view = view
  }

  get name(): string {
    return this.#view.decodeName()
  }
}

async function* singly(pins: AsyncIterable<Pin>): Batches {
  for await (const pin of pins) if (!isReleased(pin)) yield [pin]
}

async function* findEach(
  context: ProxyContext,
  args: readonly string[],
  options: Listing,
  signal: AbortSignal
): AsyncGenerator<Pin, void, undefined> {
  for (const arg of args) {
    const pin = await find(context, await readArgument(context.cluster, arg, signal), signal)
    if (pin === undefined || isReleased(pin) || !isListed(pin, options)) {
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

async function list(pins: Batches, options: Listing): Promise<Reply> {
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

async function* pinLines(batches: Batches, options: Listing): AsyncGenerator<string, void, undefined> {
  for await (const pins of batches) {
    const lines = pins.filter((pin) => isListed(pin, options)).map((pin) => `${pinObject(pin, options)}\n`)
    if (lines.length > 0) yield lines.join('')
  }
}

async function* keysMap(batches: Batches, options: Listing): AsyncGenerator<string, void, undefined> {
  yield '{"Keys":{'
  let separator = ''
  for await (const pins of batches) {
    const members = pins.filter((pin) => isListed(pin, options)).map((pin) => pinMember(pin, options))
    if (members.length === 0) continue
    yield separator + members.join(',')
    separator = ','
  }
  yield '}}'
}

function isListed(pin: ListedPin, { type, name }: Listing): boolean {
  return (type === 'all' || type === pin.mode) && (name === '' || pin.name.includes(name))
}

function pinObject(pin: ListedPin, options: Listing): string {
  return `{"Cid":"${options.encodeCid(pin.cid)}",${nameOf(pin, options)}"Type":"${pin.mode}"}`
}

function pinMember(pin: ListedPin, options: Listing): string {
  return `"${options.encodeCid(pin.cid)}":{${nameOf(pin, options)}"Type":"${pin.mode}"}`
}

function nameOf(pin: ListedPin, { hasNames }: Listing): string {
  const name = hasNames ? pin.name : ''
  return name === '' ? '' : `"Name":${quote(name)},`
}
