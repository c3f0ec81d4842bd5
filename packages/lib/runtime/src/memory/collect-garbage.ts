import { constants, PerformanceObserver } from 'node:perf_hooks'
import type { PerformanceEntry } from 'node:perf_hooks'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/**
 * `usual` frees unused objects; `thorough` also returns as much memory as possible to the system, which takes twice as
 * long.
 */
export type Thoroughness = 'usual' | 'thorough'

interface CollectOptions {
  readonly type: 'minor' | 'major'
  readonly execution: 'sync' | 'async'
  readonly flavor?: 'regular' | 'last-resort'
}

type Collect = (options: CollectOptions) => Promise<void> | undefined

let collect: Collect | undefined

/** Requests a garbage collection; resolves when it is done. */
export async function collectGarbage(thoroughness: Thoroughness): Promise<void> {
  collect ??= exposedCollect()
  await collect({
    type: 'major',
    execution: 'async',
    flavor: thoroughness === 'thorough' ? 'last-resort' : 'regular'
  })
}

/** Frees unused objects that were created lately, with their buffers. Takes about a millisecond. */
export function collectYoungGarbage(): void {
  collect ??= exposedCollect()
  void collect({ type: 'minor', execution: 'sync' })
}

/** Performance entry of type `gc`, whose detail the types of Node lack. */
export interface GarbageCollection extends PerformanceEntry {
  readonly detail?: { readonly kind?: number }
}

let fullCollections = 0
let observer: PerformanceObserver | undefined

/** Number of full garbage collections since the first call. Each one counts from the next turn of the event loop on. */
export function countFullCollections(): number {
  if (observer === undefined) {
    observer = new PerformanceObserver((list) => {
      for (const { detail } of list.getEntries() as GarbageCollection[]) {
        if (detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR) fullCollections++
      }
    })
    observer.observe({ type: 'gc' })
  }
  return fullCollections
}

/** Node exposes this function only with a flag, in contexts created after it was set. */
function exposedCollect(): Collect {
  setFlagsFromString('--expose-gc')
  return runInNewContext('gc') as Collect
}
