import { lstatSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { isExcluded } from './local.ts'
import type { WalkOptions } from './local.ts'

/** Bytes below which neither a size hint nor an incremental upload saves time. */
const MIN_LARGE = 1 << 20

/** Paths that are measured, so that a large tree does not delay its upload. */
const MAX_PATHS = 20_000

/** Files of a sample, and blocks of all of them together. */
export const SAMPLE_SIZE = 32

/** A first look at the arguments of an add. */
export interface Survey {
  /** A lower bound of the size of the files. */
  readonly bytes: number
  /** True if `bytes` includes all arguments. */
  readonly isComplete: boolean
  readonly isLarge: boolean
  /** Paths of files at equal distances in bytes. */
  readonly sample: readonly string[]
}

export function surveyOf(paths: readonly string[], options: Pick<WalkOptions, 'hidden' | 'ignores'>): Survey {
  const queue = paths.map((path) => ({ root: path, path }))
  const files: { path: string; end: number }[] = []
  let [bytes, isComplete] = [0, true]
  for (const { root, path } of queue) {
    try {
      const stats = lstatSync(path)
      if (stats.isFile()) files.push({ path, end: (bytes += stats.size) })
      if (!stats.isDirectory() || queue.length >= MAX_PATHS) continue
      const children = readdirSync(path, { withFileTypes: true }).filter((child) => !isExcluded(options, root, child))
      for (const { name } of children.slice(0, MAX_PATHS - queue.length)) queue.push({ root, path: join(path, name) })
    } catch {
      // The path is a URL, or the upload will report the error.
      isComplete = false
    }
  }
  const isCutOff = queue.length >= MAX_PATHS
  const positions = Array.from({ length: SAMPLE_SIZE }, (_, i) => (bytes * i) / SAMPLE_SIZE)
  const sample = new Set(positions.flatMap((position) => files.find(({ end }) => end > position)?.path ?? []))
  return { bytes, isComplete: isComplete && !isCutOff, isLarge: isCutOff || bytes >= MIN_LARGE, sample: [...sample] }
}
