import { createHash } from 'node:crypto'
import { decodeManifest, ErasureEncoder, readIndex, readLists, rebuildBlocks } from '@ipfs-cluster/erasure'
import type { ErasureCode, CodedBlock } from '@ipfs-cluster/erasure'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { OUR_BINS } from '../../e2e/harness/peer.ts'
import { noise } from '../lib/noise.ts'
import { cpuSeconds, memory } from '../lib/process-cost.ts'
import type { Figure, Scenario } from '../lib/scenario.ts'

const MIB = 1 << 20
const BLOCK_BYTES = MIB / 4
const CODES: readonly ErasureCode[] = [
  { data: 4, parity: 2 },
  { data: 10, parity: 4 }
]

/** Erasure coding alone, in this process: files into shards, and a lost shard out of others. */
export const erasure: Scenario = {
  name: 'erasure',
  async run({ bins, scale }) {
    if (bins !== OUR_BINS) return []
    const size = (scale === 'small' ? 64 : 1024) * MIB
    const figures: Figure[] = []
    for (const code of CODES) figures.push(...encode(code, size), await rebuild(code))
    return figures
  }
}

/** The blocks share their bytes, and their names are made up: making them is no part of this. */
function encode(code: ErasureCode, size: number): Figure[] {
  const contents = Array.from({ length: 32 }, (_, i) => noise(i, BLOCK_BYTES))
  const encoder = new ErasureEncoder({ code, shardSize: 100 * MIB })
  const [atFirst, start] = [memory(process.pid), cpuSeconds(process.pid)]
  let most = atFirst
  let stored = 0
  const store = ({ shard, block }: CodedBlock): void => {
    const replicas = shard < code.data + code.parity ? 1 : code.parity + 1
    stored += replicas * block.data.length
  }
  for (let i = 0; i < size / BLOCK_BYTES; i++) {
    const digest = new Uint8Array(32)
    new DataView(digest.buffer).setUint32(0, i)
    const data = contents[i % contents.length] ?? new Uint8Array()
    for (const placed of encoder.put({ cid: CID.createV1(0x55, Digest.create(0x12, digest)), data })) store(placed)
    if (i % 64 === 0) most = Math.max(most, memory(process.pid))
  }
  for (const placed of encoder.finish()) store(placed)
  const name = `${code.data}+${code.parity}`
  return [
    { name: `${name}: coding`, value: size / MIB / (cpuSeconds(process.pid) - start), unit: 'MiB/s of CPU' },
    { name: `${name}: memory for ${size / MIB} MiB`, value: most - atFirst, unit: 'MiB' },
    { name: `${name}: stored`, value: stored / size, unit: 'times the size' }
  ]
}

/** Verified are the blocks that are read, and those that are rebuilt. */
async function rebuild(code: ErasureCode): Promise<Figure> {
  const encoder = new ErasureEncoder({ code, shardSize: 100 * MIB })
  const blocks = new Map<string, Uint8Array>()
  for (let i = 0; i < 256; i++) {
    const data = noise(i, BLOCK_BYTES)
    const cid = CID.createV1(0x55, Digest.create(0x12, createHash('sha256').update(data).digest()))
    for (const { block } of encoder.put({ cid, data })) blocks.set(block.cid.toString(), block.data)
  }
  for (const { block } of encoder.finish()) blocks.set(block.cid.toString(), block.data)
  const get = async (cid: CID): Promise<Uint8Array> => blocks.get(cid.toString()) ?? new Uint8Array()
  const index = decodeManifest(encoder.manifest().data)?.groups[0]?.at(-1)
  if (index === undefined) throw new RangeError('nothing was coded')
  const lists = await readLists(await readIndex(index, get), get)
  const start = cpuSeconds(process.pid)
  let rebuilt = 0
  for await (const { block } of rebuildBlocks({
    code,
    lists,
    wanted: [{ shard: 0, first: 0, end: lists[0]?.cids.length ?? 0 }],
    sources: lists.map((_, shard) => shard).slice(1),
    readBlock: (_, cid) => get(cid)
  })) {
    rebuilt += block.data.length
  }
  const value = rebuilt / MIB / (cpuSeconds(process.pid) - start)
  return { name: `${code.data}+${code.parity}: rebuilding a shard`, value, unit: 'MiB/s of CPU' }
}
