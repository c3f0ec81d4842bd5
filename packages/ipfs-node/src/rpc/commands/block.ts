import { ClusterError, LIMITS } from '@ipfs-cluster/api'
import { DAG_PB, SHA2_256 } from '@ipfs-cluster/dag'
import { assertPinnable, codecByName, decoding, resolveBlock } from '@ipfs-cluster/dag/read'
import { CID } from 'multiformats/cid'
import { digest, hashCode } from '../../store/hashes.ts'
import { MAX_BLOCK_SIZE } from '../../defaults.ts'
import { KuboError, messageOf } from '../../errors.ts'
import { describePin } from '../../pins/pin-lookup.ts'
import type { Command, ReadContext } from '../context.ts'
import { BufferPool } from '../buffer-pool.ts'
import { typeOfPart } from '../multipart.ts'
import type { Options } from '../options.ts'
import type { Reply } from '../reply.ts'
import { WriteWindow } from '../write-window.ts'

/** Parameters of the CID of a block. */
interface CidPrefix {
  version: 0 | 1
  codec: number
  hash: number
  hashLength?: number
}

/** `block/put` */
export const blockPut: Command = {
  file: 'data',
  options: {
    'cid-codec': 'string',
    format: 'string',
    f: '=format',
    mhtype: 'string',
    mhlen: 'int',
    pin: 'bool',
    'allow-big-block': 'bool'
  },
  async run({ node, options, files, reply, encode }) {
    const { blocks, pins, leases } = node
    const prefix = cidPrefix(options)
    const pin = options.bool('pin') === true
    using lease = leases.acquire()
    const buffers = blockBuffers(options)
    const writes = new WriteWindow()
    for await (const { headers, body } of files()) {
      if (typeOfPart(headers) !== 'file') throw new KuboError('expected a file')
      const { bytes, release } = await buffers.read(body)
      const cid = CID.create(prefix.version, prefix.codec, digest(bytes, prefix.hash, prefix.hashLength))
      // A pin with unreadable links would stop all garbage collection, so such a block is refused.
      if (pin) await decoding(cid, bytes, assertPinnable)
      await writes.add(blocks.put(cid, bytes, lease).finally(release), bytes.buffer.byteLength, async () => {
        if (pin) await pins.record(cid, 'recursive', { lease })
        await reply.emit({ Key: encode(cid), Size: bytes.length })
      })
    }
    await writes.end()
    await blocks.store.flush(lease.since)
  }
}

/** `block/get` */
export const blockGet: Command<ReadContext> = {
  isBinary: true,
  args: { name: 'cid', min: 1, max: 1 },
  async run({ blocksOf, args: [path = ''], read, reply }) {
    const blocks = blocksOf(path)
    const bytes = await blocks.get(await resolveBlock(blocks, path, read), read)
    read.memory?.charge(bytes.length)
    await sendBlock(reply, bytes)
  }
}

/**
 * `block/get` with the option `uncached`, which the cluster peer uses to sample replicas. The option does not exist in
 * Kubo, and implies `offline`.
 */
export const storedBlockGet: Command = {
  ...blockGet,
  options: { uncached: 'bool' },
  async run(context) {
    const { node, args, options, read, reply } = context
    if (options.bool('uncached') !== true) return blockGet.run(context)
    const cid = await resolveBlock(node.blocks, args[0] ?? '', { ...read, offline: true })
    await sendBlock(reply, await node.blocks.getUncached(cid))
  }
}

function sendBlock(reply: Reply, bytes: Uint8Array): Promise<void> {
  return reply.stream([bytes], { contentType: 'application/vnd.ipld.raw' })
}

/** `block/stat` */
export const blockStat: Command<ReadContext> = {
  args: { name: 'cid', min: 1, max: 1 },
  async run({ blocksOf, args: [path = ''], read, reply, encode }) {
    const blocks = blocksOf(path)
    const cid = await resolveBlock(blocks, path, read)
    await reply.once({ Key: encode(cid), Size: await blocks.ensure(cid, read) })
  }
}

/** `block/rm`: removes blocks that are not pinned. */
export const blockRm: Command = {
  args: { name: 'cid', min: 1 },
  options: { force: 'bool', f: '=force', quiet: 'bool', q: '=quiet' },
  async run({ node, args, options, read, reply, encode }) {
    for (const path of args) {
      const cid = await resolveBlock(node.blocks, path, read)
      try {
        const status = await node.pinLookup.find(cid, 'all', read)
        if (status !== undefined) throw new KuboError(`pinned: ${describePin(status, String)}`)
        await node.collector.removeBlock(cid, options.bool('force') === true)
        if (options.bool('quiet') !== true) await reply.emit({ Hash: encode(cid) })
      } catch (err) {
        await reply.emit({ Hash: encode(cid), Error: messageOf(err) })
      }
    }
  }
}

/** Maximum size of a block according to the options, in bytes. */
export function maxBlockSize(options: Options): number {
  return options.bool('allow-big-block') === true ? LIMITS.bigBlock : MAX_BLOCK_SIZE
}

/** Buffers for the blocks of a request. */
export function blockBuffers(options: Options): BufferPool {
  const limit = maxBlockSize(options)
  return new BufferPool(limit, () => blockTooLarge(limit))
}

/** Error for a block that exceeds the limit. For the default limit, the message is Kubo's. */
export function blockTooLarge(limit: number): ClusterError {
  if (limit !== MAX_BLOCK_SIZE)
    return new ClusterError('ERR_TOO_LARGE', `produced block is over ${limit >> 20}MiB: use "add" for large files`)
  return new ClusterError(
    'ERR_TOO_LARGE',
    "produced block is over 2MiB: big blocks can't be exchanged with other peers. consider using UnixFS for automatic chunking of bigger files, or pass --allow-big-block to override"
  )
}

function cidPrefix(options: Options): CidPrefix {
  const hashName = (options.string('mhtype') ?? '') || 'sha2-256'
  const hash = hashCode(hashName)
  if (hash === undefined) throw new KuboError(`unrecognized multihash function: ${hashName}`)
  const length = options.int('mhlen') ?? -1
  const hashLength = length < 0 ? undefined : length
  const format = options.string('format') ?? ''
  const codecName = options.string('cid-codec') ?? ''
  if (format === '') return { version: 1, codec: codecByName(codecName || 'raw').code, hash, hashLength }
  if (codecName !== '' && codecName !== 'raw') {
    throw new KuboError('unable to use "format" (deprecated) and a custom "cid-codec" at the same time')
  }
  return legacyPrefix(format, hash, hashLength)
}

/** Parses the deprecated option `format`. */
function legacyPrefix(format: string, hash: number, hashLength: number | undefined): CidPrefix {
  if (format === 'v0') {
    if (hash !== SHA2_256 || (hashLength ?? 32) !== 32) throw new KuboError('only sha2-255-32 is allowed with CIDv0')
    return { version: 0, codec: DAG_PB, hash, hashLength }
  }
  const names: Record<string, string> = { protobuf: 'dag-pb', cbor: 'dag-cbor' }
  return { version: 1, codec: codecByName(names[format] ?? format).code, hash, hashLength }
}
