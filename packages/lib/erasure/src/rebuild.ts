import { ClusterError } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { checkBlock } from './checks.ts'
import { shardMultiplier } from './codec/index.ts'
import { PARITY_BLOCK_BYTES } from './defaults.ts'
import type { ErasureCode, ShardBlock } from './interface.ts'
import type { ShardList } from './shard-list.ts'
import type { ReadBlock } from './shard-reader.ts'
import { ShardError, ShardReader } from './shard-reader.ts'
import { StreamCoder } from './stream-coder.ts'

/** Consecutive blocks of a shard. */
export interface BlockRange {
  readonly shard: number
  /** Index of the first block. */
  readonly first: number
  /** Index after the last block. */
  readonly end: number
}

export interface RebuildRequest {
  readonly code: ErasureCode
  /** Lists of all data and parity shards of the group. */
  readonly lists: readonly ShardList[]
  readonly wanted: readonly BlockRange[]
  /**
   * Shards that can be read, in order of preference. As many of them are read as there are data shards; the others
   * replace shards that fail.
   */
  readonly sources: readonly number[]
  readonly readBlock: ReadBlock
  /** Called for a shard with a block that cannot be read, or does not match its CID. */
  readonly onFailure?: (shard: number, reason: unknown) => void
}

/** The rest of a range. */
interface OpenRange extends BlockRange {
  first: number
  readonly list: ShardList
}

/** A section of a rebuilt shard: a wanted block, or bytes between wanted blocks. */
interface Section {
  readonly size: number
  /** Index of the block in the list of its shard; absent for bytes between blocks. */
  readonly position?: number
}

/**
 * Rebuilds blocks from other shards. Reads the bytes at the same offsets of each source shard, once for all wanted
 * shards, and keeps a few blocks in memory. Yields verified blocks, in order for each shard.
 *
 * @throws ClusterError `ERR_SHARDS_LOST` if fewer shards can be read than there are data shards, `ERR_BAD_ENCODING` if
 * the lists do not belong to one group
 */
export async function* rebuildBlocks(
  request: RebuildRequest,
  options: AbortOptions = {}
): AsyncGenerator<ShardBlock, void, undefined> {
  const { code, lists, onFailure } = request
  const ranges = request.wanted.map(({ shard, first, end }) => ({ shard, first, end, list: listOf(lists, shard) }))
  for (const range of ranges) yield* emptyBlocks(range)
  let { sources } = request
  /** Shards that failed at the current position. They may be intact elsewhere, since disks lose single blocks. */
  let failed = new Set<number>()
  for (let position = positionOf(ranges); ;) {
    const usable = sources.filter((shard) => !failed.has(shard))
    if (usable.length < code.data) {
      throw new ClusterError('ERR_SHARDS_LOST', `${usable.length} shards can be read, and ${code.data} are needed`)
    }
    try {
      yield* rebuildFrom(usable.slice(0, code.data), ranges, request, options)
      return
    } catch (err) {
      if (!(err instanceof ShardError)) throw err
      const { shard, cause } = err
      onFailure?.(shard, cause)
      if (positionOf(ranges) > position) failed = new Set()
      position = positionOf(ranges)
      failed.add(shard)
      sources = [...sources.filter((each) => each !== shard), shard]
    }
  }
}

/** A number that grows with each rebuilt block. */
function positionOf(ranges: readonly OpenRange[]): number {
  return ranges.reduce((sum, { first }) => sum + first, 0)
}

/** Advances the start of a range with each rebuilt block, so that a retry with other sources continues there. */
async function* rebuildFrom(
  sources: readonly number[],
  ranges: OpenRange[],
  { lists, readBlock }: RebuildRequest,
  options: AbortOptions
): AsyncGenerator<ShardBlock, void, undefined> {
  const open = ranges.filter(({ first, end }) => first < end)
  const start = Math.min(...open.map(({ list, first }) => list.startOf(first)))
  const end = Math.max(...open.map(({ list, end }) => list.startOf(end)))
  const sections = open.map((range) => sectionsOf(range, start, end))
  const multiplier = shardMultiplier(
    open.map(({ shard }) => shard),
    sources
  )
  const counts = { inputs: sources.length, outputs: open.length }
  const coder = new StreamCoder(multiplier, counts, (output, index) => sections[output]?.[index]?.size ?? 0)
  const readers = sources.map((shard) => new ShardReader(shard, listOf(lists, shard), start, readBlock))
  for (let offset = start; offset < end; offset = Math.min(...readers.map((reader) => reader.offset))) {
    const horizon = Math.min(offset + PARITY_BLOCK_BYTES, end)
    const read = await Promise.all(
      readers.map(async (reader) => (reader.offset < horizon ? reader.read(end, options) : new Uint8Array()))
    )
    for (const { output, index, data } of read.flatMap((bytes, input) => coder.push(input, bytes))) {
      const range = open[output]
      const position = sections[output]?.[index]?.position
      if (range === undefined || position === undefined) continue
      range.first = position + 1
      yield rebuiltBlock(range, position, data)
    }
  }
}

/** Splits a shard between two offsets into sections. */
function sectionsOf({ list, first, end }: OpenRange, from: number, to: number): Section[] {
  const blocks = positions(first, end).map((position) => ({ position, size: list.sizeOf(position) }))
  return [...gap(from, list.startOf(first)), ...blocks.filter(({ size }) => size > 0), ...gap(list.startOf(end), to)]
}

function gap(from: number, to: number): Section[] {
  const count = Math.ceil((to - from) / PARITY_BLOCK_BYTES)
  return Array.from({ length: count }, (_, i) => ({
    size: Math.min(PARITY_BLOCK_BYTES, to - from - i * PARITY_BLOCK_BYTES)
  }))
}

/** Rebuilds the empty blocks of a range, such as the block of an empty file, without reading other shards. */
function emptyBlocks(range: OpenRange): ShardBlock[] {
  const empty = positions(range.first, range.end).filter((position) => range.list.sizeOf(position) === 0)
  return empty.map((position) => rebuiltBlock(range, position, new Uint8Array()))
}

function rebuiltBlock({ shard, list }: OpenRange, position: number, data: Uint8Array): ShardBlock {
  const block = { cid: list.cidAt(position), data }
  // The sources were verified, so a mismatch means that the lists are wrong.
  checkBlock(block)
  return { shard, block }
}

function listOf(lists: readonly ShardList[], shard: number): ShardList {
  const list = lists[shard]
  if (list === undefined) throw new RangeError(`there is no shard ${shard}`)
  return list
}

function positions(first: number, end: number): number[] {
  return Array.from({ length: end - first }, (_, i) => first + i)
}
