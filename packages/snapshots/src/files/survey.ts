import type { Child } from './acls.ts'
import type { Source } from './interface.ts'
import { SourceTree } from './source-tree.ts'
import { childrenOf } from './walk.ts'
import type { Filters } from './walk.ts'

/** Bytes below which neither a size hint nor an incremental upload saves time. */
const MIN_LARGE = 1 << 20

/**
 * The most paths to measure, so that a large tree does not delay its upload. A later version needs fewer, because its
 * holders are already chosen.
 */
const MAX_PATHS = { first: 20_000, later: 2000 }

/** The number of files in a sample, and the total number of blocks that are sampled from them. */
export const SAMPLE_SIZE = 32

/** Bytes of a unit of `stat.st_blocks`. */
const BLOCK_SIZE = 512n

/** An entry, with the source through which to read it. */
export interface SourceEntry extends Child {
  readonly tree: SourceTree
}

/** A quick estimate of the sources of an add. */
export interface Survey {
  /** A lower bound of the size of the files. */
  readonly bytes: number
  /** Like `bytes`, without the holes of sparse files, which take no space on a peer. */
  readonly allocatedBytes: number
  /** True if `bytes` includes all sources. */
  readonly isComplete: boolean
  readonly isLarge: boolean
  /** Sample files, evenly spaced by bytes. */
  readonly sample: readonly Omit<SourceEntry, 'stats'>[]
}

export function surveyOf(sources: readonly Source[], filters: Filters, hasPrevious = false): Survey {
  const paths = sources.filter((source) => typeof source === 'string')
  const limit = hasPrevious ? MAX_PATHS.later : MAX_PATHS.first
  const files: { tree: SourceTree; below: string; end: number }[] = []
  let bytes = 0
  let allocatedBytes = 0
  let count = 0
  let isComplete = paths.length === sources.length
  for (const { tree, below, stats } of entriesOf(paths, filters, () => (isComplete = false)).take(limit)) {
    count++
    if (!stats.isFile()) continue
    bytes += Number(stats.size)
    allocatedBytes += Math.min(Number(stats.size), Number(stats.blocks * BLOCK_SIZE))
    files.push({ tree, below, end: bytes })
  }
  const isCutOff = count === limit
  const positions = Array.from({ length: SAMPLE_SIZE }, (_, i) => (bytes * i) / SAMPLE_SIZE)
  const sample = new Set(positions.flatMap((position) => files.find(({ end }) => end > position) ?? []))
  const isLarge = isCutOff || bytes >= MIN_LARGE
  return { bytes, allocatedBytes, isComplete: isComplete && !isCutOff, isLarge, sample: [...sample] }
}

/**
 * Yields each source and all entries below it, breadth first.
 *
 * @param onError - is called for a path whose error the upload will report
 */
export function* entriesOf(
  paths: readonly string[],
  filters: Filters,
  onError: (path: string) => void
): Generator<SourceEntry, undefined, void> {
  for (const path of paths) {
    try {
      using tree = filters.live?.open(path) ?? new SourceTree(path)
      yield* entriesBelow(tree, filters, (below) => onError(tree.pathOf(below)))
    } catch {
      onError(path)
    }
  }
}

function* entriesBelow(tree: SourceTree, filters: Filters, onError: (below: string) => void): Generator<SourceEntry> {
  yield { tree, below: '', stats: tree.rootStats }
  const directories = tree.rootStats.isDirectory() ? [''] : []
  for (const directory of directories) {
    try {
      for (const { below, stats } of childrenOf(tree, directory, filters, onError)) {
        if (stats.isDirectory()) directories.push(below)
        yield { tree, below, stats }
      }
    } catch {
      onError(directory)
    }
  }
}
