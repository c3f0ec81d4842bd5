import { FingerprintSet } from '@ipfs-cluster/dag'
import {
  codecByCode,
  codecByName,
  codecTime,
  decode,
  decodeExactly,
  decoding,
  encodeValue,
  parsePath,
  readCar,
  resolve,
  resolveBlock,
  valueAt,
  walkDepthFirst,
  writeCar
} from '@ipfs-cluster/dag/read'
import type { BlockLease, Codec } from '@ipfs-cluster/dag/read'
import { heapGrowth, Hold, timeSliced } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import { assertMatches, digest, hashCode } from '../../store/hashes.ts'
import { KuboError, messageOf, skipMissing } from '../../errors.ts'
import { Mutex } from '../../store/mutex.ts'
import type { Command, ReadContext, RpcContext } from '../context.ts'
import { reportProgress } from '../progress.ts'
import { FAST_PROVIDE } from '../unsupported.ts'
import { WriteWindow } from '../write-window.ts'
import { blockTooLarge, blockBuffers, maxBlockSize } from './block.ts'

/**
 * Block size in bytes above which blocks are decoded one at a time. A value can take 80 times the memory of its block.
 */
const LARGE_VALUE = 16 << 10
const largeValues = new Mutex()

const link = (cid: CID): { '/': string } => ({ '/': cid.toString() })

/** `dag/put`: decodes a value with one codec, and stores it with another. */
export const dagPut: Command = {
  file: 'object data',
  options: {
    'store-codec': 'string',
    'input-codec': 'string',
    pin: 'bool',
    hash: 'string',
    'allow-big-block': 'bool'
  },
  async run({ node, options, files, reply }) {
    const input = codecByName(options.string('input-codec') ?? 'dag-json')
    const store = codecByName(options.string('store-codec') ?? 'dag-cbor')
    const hash = hashCode((options.string('hash') ?? '') || 'sha2-256')
    if (hash === undefined) throw new KuboError(`unknown multicodec: ${JSON.stringify(options.string('hash'))}`)
    using lease = node.leases.acquire()
    const buffers = blockBuffers(options)
    for await (const { body } of files()) {
      const { bytes: given } = await buffers.read(body)
      const read = (): Promise<unknown> => timeSliced(() => decodeExactly(input, given), { estimate: codecTime(given) })
      const bytes = await convert(given, read, store)
      if (bytes.length > maxBlockSize(options)) throw blockTooLarge(maxBlockSize(options))
      const cid = CID.createV1(store.code, digest(bytes, hash))
      await node.blocks.put(cid, bytes, lease)
      await node.blocks.store.flush(lease.since)
      if (options.bool('pin') === true) await node.pins.add(cid, 'recursive', { offline: true })
      await reply.emit({ Cid: link(cid) })
    }
  }
}

/** `dag/get` */
export const dagGet: Command<ReadContext> = {
  isBinary: true,
  args: { name: 'ref', min: 1, max: 1 },
  options: { 'output-codec': 'string' },
  async run({ blocksOf, args: [path = ''], options, read, reply }) {
    const blocks = blocksOf(path)
    const codec = codecByName(options.string('output-codec') ?? 'dag-json')
    const { cid, remainder } = await resolve(blocks, path, read)
    const bytes = await blocks.get(cid, read)
    read.memory?.charge(bytes.length)
    // The exact values take more memory, and make no difference to DAG-JSON, so only other codecs get them.
    const decoder = codec.name === 'dag-json' ? decode : () => decodeExactly(codecByCode(cid.code), bytes)
    const select = async (): Promise<unknown> => valueAt(await decoding(cid, bytes, decoder, read), cid, remainder)
    const encoded = await convert(bytes, select, codec)
    read.memory?.charge(encoded.length)
    await reply.stream([encoded])
  }
}

/** Encodes the value that `read` decodes from a block. */
async function convert(block: Uint8Array, read: () => Promise<unknown>, codec: Codec): Promise<Uint8Array> {
  using _lock = block.length > LARGE_VALUE ? await largeValues.lock() : undefined
  const value = await read()
  return await timeSliced(() => encodeValue(codec, value), { estimate: codecTime(block) })
}

/** `dag/resolve` */
export const dagResolve: Command<ReadContext> = {
  args: { name: 'ref', min: 1, max: 1 },
  async run({ blocksOf, args: [path = ''], read, reply }) {
    const { cid, remainder } = await resolve(blocksOf(path), path, read)
    await reply.once({ Cid: link(cid), RemPath: remainder.join('/') })
  }
}

/** `dag/import`: adds the blocks of CAR files, and pins their roots. */
export const dagImport: Command = {
  file: 'path',
  options: {
    ...FAST_PROVIDE,
    'pin-roots': 'bool',
    'local-only': 'bool',
    silent: 'bool',
    stats: 'bool',
    'allow-big-block': 'bool'
  },
  async run(context) {
    const { node, options, reply } = context
    const localOnly = options.bool('local-only') === true
    if (localOnly && options.bool('pin-roots') === true) {
      throw new KuboError(
        '--local-only implies --pin-roots=false and cannot be combined with --pin-roots=true; please drop one of them'
      )
    }
    using lease = node.leases.acquire()
    const { roots, count, bytes } = await importCars(context, context.files(), lease)
    await node.blocks.store.flush(lease.since)
    if (options.bool('pin-roots') !== false && !localOnly) {
      for (const root of roots)
        await reply.emit({ Root: { Cid: link(root), PinErrorMsg: await pinRoot(context, root) } })
    }
    if (options.bool('stats') === true) await reply.emit({ Stats: { BlockCount: count, BlockBytesCount: bytes } })
  }
}

/** Blocks of one parent that an export with `prefetch` requests at once. */
const PREFETCH = 64

/** `dag/export`: responds with a DAG as a CAR. The option `prefetch`, which Kubo lacks, is for a DAG on other nodes. */
export const dagExport: Command<ReadContext> = {
  isBinary: true,
  args: { name: 'root', min: 1, max: 1 },
  options: { progress: 'bool', p: '=progress', 'local-only': 'bool', prefetch: 'bool' },
  async run({ blocksOf, args: [path = ''], options, read, reply }) {
    const blocks = blocksOf(path)
    const localOnly = options.bool('local-only') === true
    const from = localOnly ? { ...read, offline: true, onMissing: skipMissing } : read
    const root = await resolveBlock(blocks, path, from)
    await blocks.get(root, from)
    const ahead = options.bool('prefetch') === true && !localOnly ? { readAhead: PREFETCH } : {}
    await reply.stream(writeCar(blocks, root, { ...from, ...ahead }), { contentType: 'application/vnd.ipld.car' })
  }
}

/** `dag/stat`: counts the blocks and bytes of DAGs. */
export const dagStat: Command<ReadContext> = {
  args: { name: 'root', min: 1 },
  options: { progress: 'bool', p: '=progress' },
  async run({ blocksOf, args, options, read, reply, encode }) {
    const all = new FingerprintSet()
    using hold = new Hold(read.memory)
    const totals = { UniqueBlocks: 0, TotalSize: 0, redundant: 0 }
    const state = { Progress: 0 }
    using _progress = options.bool('progress') === true ? reportProgress(reply, state) : undefined
    const stats: { Cid: string; Size: number; NumBlocks: number }[] = []
    for (const path of args) {
      parsePath(path)
      const blocks = blocksOf(path)
      const root = await resolveBlock(blocks, path, read)
      const stat = { Cid: encode(root), Size: 0, NumBlocks: 0 }
      let size = 0
      for await (const cid of walkDepthFirst(blocks, root, { ...read, onBlock: (_, bytes) => (size = bytes) })) {
        hold.resize(all.byteLength)
        stat.Size += size
        stat.NumBlocks++
        state.Progress++
        totals.redundant += size
        if (!all.add(cid.bytes)) continue
        totals.UniqueBlocks++
        totals.TotalSize += size
      }
      stats.push(stat)
    }
    const { UniqueBlocks, TotalSize, redundant } = totals
    const SharedSize = redundant - TotalSize
    await reply.emit({
      UniqueBlocks,
      TotalSize,
      ...(SharedSize > 0 ? { SharedSize } : {}),
      Ratio: redundant / TotalSize,
      DagStats: stats
    })
  }
}

interface CarFile {
  readonly batches: Parameters<typeof readCar>[0]
}

/** Verifies and stores the blocks of CARs. They are durable after the next flush. */
export async function importCars(
  { node, options, signal }: RpcContext,
  files: AsyncIterable<CarFile> | Iterable<CarFile>,
  lease: BlockLease
): Promise<{ roots: CID[]; count: number; bytes: number }> {
  const roots = new Map<string, CID>()
  const limit = maxBlockSize(options)
  const writes = new WriteWindow()
  let count = 0
  let bytes = 0
  for await (const { batches } of files) {
    const car = await readCar(batches)
    for (const root of car.roots) roots.set(root.toString(), root)
    for await (const block of car.blocks) {
      signal.throwIfAborted()
      try {
        if (block.data.length > limit) throw blockTooLarge(limit)
        assertMatches(block.cid, block.data)
        await writes.add(node.blocks.put(block.cid, block.data, lease), block.data.length)
      } catch (err) {
        throw new KuboError(`import failed at block "${block.cid.toString()}": ${messageOf(err)}`, { cause: err })
      }
      heapGrowth.onBlocks(block.data.length)
      count++
      bytes += block.data.length
    }
  }
  await writes.end()
  return { roots: [...roots.values()], count, bytes }
}

/** Pins an imported DAG without fetching missing blocks. @returns the error message, empty on success */
async function pinRoot({ node, signal }: RpcContext, root: CID): Promise<string> {
  try {
    await node.pins.add(root, 'recursive', { signal, offline: true })
    return ''
  } catch (err) {
    return messageOf(err)
  }
}
