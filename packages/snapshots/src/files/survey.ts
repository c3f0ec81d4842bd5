import { lstatSync } from 'node:fs'
import type { Source } from './interface.ts'
import { childrenOf } from './walk.ts'
import type { Child, Filters } from './walk.ts'

/** Bytes below which neither a size hint nor an incremental upload saves time. */
const MIN_LARGE = 1 << 20

/**
 * The most paths to measure, so that a large tree does not delay its upload. A later version needs fewer, because its
 * holders are already chosen.
 */
const MAX_PATHS = { first: 20_000, later: 2000 }

/** The number of files in a sample, and the total number of blocks that are sampled from them. */
export const SAMPLE_SIZE = 32

/** A quick estimate of the sources of an add. */
export interface Survey {
  /** A lower bound of the size of the files. */
  readonly bytes: number
  /** True if `bytes` includes all sources. */
  readonly isComplete: boolean
  readonly isLarge: boolean
  /** The paths of sample files, evenly spaced by bytes. */
  readonly sample: readonly string[]
}

export function surveyOf(sources: readonly Source[], filters: Filters, hasPrevious = false): Survey {
  const paths = sources.filter((source) => typeof source === 'string')
  const limit = hasPrevious ? MAX_PATHS.later : MAX_PATHS.first
  const files: { path: string; end: number }[] = []
  let bytes = 0
  let count = 0
  let isComplete = paths.length === sources.length
  for (const { path, stats } of entriesOf(paths, filters, () => (isComplete = false)).take(limit)) {
    count++
    if (!stats.isFile()) continue
    bytes += Number(stats.size)
    files.push({ path, end: bytes })
  }
  const isCutOff = count === limit
  const positions = Array.from({ length: SAMPLE_SIZE }, (_, i) => (bytes * i) / SAMPLE_SIZE)
  const sample = new Set(positions.flatMap((position) => files.find(({ end }) => end > position)?.path ?? []))
  return { bytes, isComplete: isComplete && !isCutOff, isLarge: isCutOff || bytes >= MIN_LARGE, sample: [...sample] }
}

/**
 * Yields the sources and all entries below them, breadth first.
 *
 * @param onError - is called for a path whose error the upload will report
 */
export function* entriesOf(
  paths: readonly string[],
  filters: Filters,
  onError: (path: string) => void
): Generator<Child, undefined, void> {
  const directories: Omit<Child, 'stats'>[] = []
  function* visit(path: string, list: () => Iterable<Child>): Generator<Child, void, void> {
    try {
      for (const child of list()) {
        if (child.stats.isDirectory()) directories.push({ path: child.path, below: child.below })
        yield child
      }
    } catch {
      onError(path)
    }
  }
  for (const path of paths) yield* visit(path, () => [{ path, below: '', stats: lstatSync(path, { bigint: true }) }])
  for (const directory of directories) yield* visit(directory.path, () => childrenOf(directory, filters, onError))
}
