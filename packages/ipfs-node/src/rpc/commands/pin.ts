import { FingerprintSet } from '@ipfs-cluster/dag'
import { resolveBlock, walk } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'
import { KuboError, messageOf } from '../../errors.ts'
import { describePin } from '../../pins/pin-lookup.ts'
import type { PinType } from '../../pins/pin-lookup.ts'
import type { PinOptions } from '../../pins/pins.ts'
import type { Command, RpcContext } from '../context.ts'
import { PROGRESS_MS } from '../progress.ts'
import { checkPinName } from './pin-name.ts'

/** Number of progress reports without a new block, after which the reports explain the delay. */
const STALL_REPORTS = 4

/** Maximum number of omitted blocks that the result of a pin lists. */
const MAX_LOST_BLOCKS = 1000

/**
 * `pin/add`. Unlike in Kubo, a progress report includes the member `Waiting`, with the reason, while no block arrives.
 * The last report includes `FetchedAll` if no block was stored before, which means that all were just verified. With
 * `accept-loss`, the pin omits blocks whose loss is accepted: the result then reports their number as `Lost`, and lists
 * the first ones as `LostBlocks`. If the option `base` is a complete recursive pin, the subtrees that it shares with
 * the new pin are skipped.
 */
export const pinAdd: Command = {
  args: { name: 'ipfs-path', min: 1 },
  options: {
    recursive: 'bool',
    r: '=recursive',
    name: 'string',
    n: '=name',
    progress: 'bool',
    base: 'string',
    'accept-loss': 'bool'
  },
  async run(context) {
    const { options, reply } = context
    checkPinName(options.string('name') ?? '')
    const lost = new Set<string>()
    const onAcceptedLoss =
      options.bool('accept-loss') === true ? (cid: CID): void => void lost.add(context.encode(cid)) : undefined
    if (options.bool('progress') !== true) {
      const pins = await pinAll(context, { onAcceptedLoss, onRestart: () => lost.clear() })
      await reply.once({ Pins: pins, ...describeLoss(lost) })
      return
    }
    let blocks = 0
    let bytes: number | undefined = 0
    let fetched = 0
    let idleReports = 0
    const fetching = new Set<CID>()
    const report = (): void => {
      idleReports++
      const [oldest] = idleReports > STALL_REPORTS ? fetching : []
      reply
        .emit({ Progress: blocks, Bytes: bytes, Waiting: oldest && context.node.swarm?.explain(oldest) })
        .catch(() => {})
    }
    const onBlock = (size: number | undefined): void => {
      blocks++
      bytes = size === undefined || bytes === undefined ? undefined : bytes + size
      idleReports = 0
    }
    const onRestart = (): void => {
      bytes &&= 0
      lost.clear()
    }
    const timer = setInterval(report, PROGRESS_MS)
    try {
      const hooks = { onProgress: onBlock, onFetched: () => fetched++, fetching, onAcceptedLoss, onRestart }
      const pins = await pinAll(context, hooks)
      // An undefined byte count means that the walk skipped the blocks of a base.
      const hasFetchedAll = fetched === blocks && bytes !== undefined && lost.size === 0
      if (blocks > 0) await reply.emit({ Progress: blocks, Bytes: bytes, ...(hasFetchedAll && { FetchedAll: true }) })
      await reply.emit({ Pins: pins, ...describeLoss(lost) })
    } finally {
      clearInterval(timer)
    }
  }
}

function describeLoss(lost: ReadonlySet<string>): { Lost?: number; LostBlocks?: string[] } {
  return lost.size === 0 ? {} : { Lost: lost.size, LostBlocks: [...lost.values().take(MAX_LOST_BLOCKS)] }
}

/** `pin/rm` */
export const pinRm: Command = {
  args: { name: 'ipfs-path', min: 1 },
  options: { recursive: 'bool', r: '=recursive' },
  async run({ node, args, options, read, reply, encode }) {
    const removed: string[] = []
    for (const path of args) {
      const cid = await resolveBlock(node.blocks, path, read)
      await node.pins.remove(cid, { recursive: options.bool('recursive') !== false })
      removed.push(encode(cid))
    }
    await reply.once({ Pins: removed })
  }
}

/** `pin/update` */
export const pinUpdate: Command = {
  args: { name: 'from-path', min: 2, max: 2 },
  options: { unpin: 'bool' },
  async run({ node, args: [from = '', to = ''], options, read, reply, encode }) {
    const old = await resolveBlock(node.blocks, from, read)
    const fresh = await resolveBlock(node.blocks, to, read)
    await node.pins.update(old, fresh, { ...read, unpin: options.bool('unpin') !== false })
    await reply.once({ Pins: [encode(old), encode(fresh)] })
  }
}

/** `pin/ls`. Incomplete pins are not listed, so that the cluster pins them again, which fetches the missing blocks. */
export const pinLs: Command = {
  args: { name: 'ipfs-path', min: 0 },
  options: {
    type: 'string',
    t: '=type',
    quiet: 'bool',
    q: '=quiet',
    name: 'string',
    n: '=name',
    stream: 'bool',
    s: '=stream',
    names: 'bool',
    // This option, which Kubo lacks, also accepts arguments whose pins have lost blocks.
    incomplete: 'bool'
  },
  async run(context) {
    const { args, options, reply } = context
    const type = options.string('type') ?? 'all'
    checkPinName(options.string('name') ?? '')
    if (!isPinType(type)) {
      throw new KuboError(`invalid type '${type}', must be one of {direct, indirect, recursive, all}`)
    }
    const listed = args.length > 0 ? pinsOf(context, type) : allPins(context, type)
    if (options.bool('stream') === true) {
      for await (const { Cid, Name, Type } of listed) await reply.emit({ Cid, ...(Name === '' ? {} : { Name }), Type })
      return
    }
    await reply.document(keysDocument(listed))
  }
}

/** `pin/verify`: lists recursive pins with missing or damaged blocks. */
export const pinVerify: Command = {
  options: { verbose: 'bool', quiet: 'bool', q: '=quiet' },
  async run({ node, options, read, reply, encode }) {
    const verbose = options.bool('verbose') === true
    const quiet = options.bool('quiet') === true
    if (verbose && quiet) throw new KuboError('the --verbose and --quiet options can not be used at the same time')
    // Versions share most of their blocks. The set has only blocks of intact pins, so damage is reported for each pin.
    let seen = new FingerprintSet()
    for await (const { cid } of node.pins.list('recursive')) {
      read.signal?.throwIfAborted()
      const bad: { Cid: string; Err: string }[] = []
      const onMissing = (missing: CID, err: unknown): void =>
        void bad.push({ Cid: encode(missing), Err: messageOf(err) })
      await walk(node.blocks, cid, { signal: read.signal, offline: true, readLeaves: true, seen, onMissing })
      if (bad.length > 0) seen = new FingerprintSet()
      if (bad.length > 0) await reply.emit({ Cid: encode(cid), ...(quiet ? {} : { BadNodes: bad }) })
      else if (verbose) await reply.emit({ Cid: encode(cid), Ok: true })
    }
  }
}

interface ListedPin {
  Cid: string
  Name: string
  Type: string
}

async function pinAll(
  context: RpcContext,
  hooks: Pick<PinOptions, 'onProgress' | 'onFetched' | 'fetching' | 'onAcceptedLoss' | 'onRestart'>
): Promise<string[]> {
  const { node, args, options, read, encode } = context
  const mode = options.bool('recursive') === false ? 'direct' : 'recursive'
  const baseText = options.string('base')
  const base = baseText === undefined ? undefined : await resolveBlock(node.blocks, baseText, read)
  const pinned: string[] = []
  for (const path of args) {
    const cid = await resolveBlock(node.blocks, path, read)
    try {
      await node.pins.add(cid, mode, { ...read, ...hooks, base, name: options.string('name') })
      pinned.push(encode(cid))
    } catch (err) {
      throw new KuboError(`pin: ${messageOf(err)}`, { cause: err })
    }
  }
  return pinned
}

async function* pinsOf(context: RpcContext, type: PinType): AsyncGenerator<ListedPin> {
  const { node, args, options, read, encode } = context
  for (const path of args) {
    const cid = await resolveBlock(node.blocks, path, read)
    const status = await node.pinLookup.find(cid, type, read)
    if (status === undefined || (status.isIncomplete && options.bool('incomplete') !== true))
      throw new KuboError(`path '${path}' is not pinned`)
    yield { Cid: encode(cid), Name: showsNames(context) ? status.name : '', Type: describePin(status, encode) }
  }
}

async function* allPins(context: RpcContext, type: PinType): AsyncGenerator<ListedPin> {
  const { node, options, read, encode } = context
  const filter = options.string('name') ?? ''
  const showNames = showsNames(context)
  const roots = (type === 'indirect' || type === 'all') && filter === '' ? new FingerprintSet() : undefined
  for (const mode of ['recursive', 'direct'] as const) {
    const isListed = type === mode || type === 'all'
    if (!isListed && roots === undefined) continue
    for await (const { cid, name, isIncomplete } of node.pins.list(mode)) {
      roots?.add(cid.bytes)
      if (!isListed || isIncomplete || !name.includes(filter)) continue
      yield { Cid: encode(cid), Name: showNames ? name : '', Type: mode }
    }
  }
  if (roots === undefined) return
  for await (const cid of node.pinLookup.listIndirect(read)) {
    if (!roots.has(cid.bytes)) yield { Cid: encode(cid), Name: '', Type: 'indirect' }
  }
}

function showsNames({ options }: RpcContext): boolean {
  return options.bool('names') === true || (options.string('name') ?? '') !== ''
}

/** Encodes all pins as the keys of one JSON document, in chunks, as there may be a million. */
async function* keysDocument(pins: AsyncIterable<ListedPin>): AsyncGenerator<Uint8Array> {
  let text = ''
  let separator = '{"Keys":{'
  for await (const { Cid, Name, Type } of pins) {
    text += `${separator}${JSON.stringify(Cid)}:${JSON.stringify({ Type, Name })}`
    separator = ','
    if (text.length < 16 << 10) continue
    yield Buffer.from(text)
    text = ''
  }
  yield Buffer.from(separator === ',' ? `${text}}}\n` : '{}\n')
}

function isPinType(type: string): type is PinType {
  return ['direct', 'indirect', 'recursive', 'all'].includes(type)
}
