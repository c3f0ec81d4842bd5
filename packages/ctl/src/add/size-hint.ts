import { lstatSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { parseByteSize } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'

/** Smaller uploads get no hint, because rejecting them early saves no time. */
const MIN_HINT = 1 << 20

/** Paths that are measured, so that a large tree does not delay its upload. */
const MAX_PATHS = 20_000

/**
 * Returns the size hint of an add in bytes, or 0 for none. A measured hint is a lower bound.
 *
 * @throws ExitError for an invalid `--size-hint`
 */
export function sizeHintOf(paths: readonly string[], flags: { 'size-hint': string; hidden: boolean }): number {
  if (flags['size-hint'] === '') return measure(paths, flags.hidden)
  try {
    return parseByteSize(flags['size-hint'])
  } catch (error) {
    throw ExitError.during('parsing --size-hint', error)
  }
}

function measure(paths: readonly string[], hidden: boolean): number {
  const queue = [...paths]
  let bytes = 0
  for (const path of queue) {
    try {
      const stats = lstatSync(path)
      if (stats.isFile()) bytes += stats.size
      if (!stats.isDirectory() || queue.length >= MAX_PATHS) continue
      const names = readdirSync(path).filter((name) => hidden || !name.startsWith('.'))
      for (const name of names.slice(0, MAX_PATHS - queue.length)) queue.push(join(path, name))
    } catch {
      // The path is a URL, or the upload will report the error.
    }
  }
  return bytes < MIN_HINT ? 0 : bytes
}
