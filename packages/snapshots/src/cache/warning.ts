import { reasonOf } from '../errors.ts'

/** Is called when a file in the directory of the caches has failed. The operation continues without that file. */
export type CacheFailureListener = (directory: string, error: unknown) => void

/** Returns a listener that warns only of the first failure, because all caches of an operation share one disk. */
export function cacheWarning(warn: (text: string) => void): CacheFailureListener {
  let hasWarned = false
  return (directory, error) => {
    if (hasWarned) return
    hasWarned = true
    const problem = `cannot use the cache in ${directory}: ${reasonOf(error)}`
    const advice = 'If that persists, free disk space, or move the cache to a writable local disk with XDG_CACHE_HOME'
    warn(`${problem}. Continuing without it, which is slower. ${advice}`)
  }
}
