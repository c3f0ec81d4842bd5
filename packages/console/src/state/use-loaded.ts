import { useLayoutEffect, useState } from 'preact/hooks'
import { requireLoginFor } from './api.ts'
import { refreshes } from './live.ts'

/** Milliseconds after which a running request is reported as slow. */
const SLOW = 5_000

/** The pause before an automatic reload, as a multiple of the last request's duration. A search can read all pins. */
const PAUSE_FACTOR = 10

/** Data from a peer, with its age and the last error. */
export interface Loaded<T> {
  /** The last data that arrived; undefined until then. */
  readonly value?: T | undefined
  /** The error of the last request. If it is set, `value` comes from an earlier request. */
  readonly error?: unknown
  /** Time of `value` in milliseconds. Undefined for data that never changes. */
  readonly at?: number
  /** True if `value` was loaded for earlier keys. */
  readonly isOutdated?: boolean
  /** True while a request has been running for several seconds. */
  readonly isSlow?: boolean
}

interface LoadOptions {
  /**
   * The minimum milliseconds between automatic reloads, for a request that makes work for other peers. With Infinity,
   * the data never changes, and only a failed request is repeated.
   *
   * @default 0
   */
  readonly pause?: number
}

/**
 * Loads data, and reloads it whenever it may have changed. Only one request runs at a time, and a slow one is repeated
 * less often, so that an open tab does not keep a peer busy.
 *
 * @param keys - the values that `load` depends on. When one changes, the data is marked as outdated and reloaded.
 */
export function useLoaded<T>(
  load: (signal: AbortSignal) => Promise<T>,
  keys: readonly unknown[],
  { pause = 0 }: LoadOptions = {}
): Loaded<T> {
  const [loaded, setLoaded] = useState<Loaded<T>>({})
  // A layout effect runs before the browser paints, so the request starts earlier.
  useLayoutEffect(() => {
    const abort = new AbortController()
    const { signal } = abort
    const update = (change: (before: Loaded<T>) => Loaded<T>): void => {
      if (!signal.aborted) setLoaded(change)
    }
    let isLoading = false
    let wanted: 'never' | 'if due' | 'now' = 'never'
    let dueAt = 0
    const request = async (): Promise<void> => {
      const start = performance.now()
      const timer = setTimeout(() => update((before) => ({ ...before, isSlow: true })), SLOW)
      const result = await settle(load(signal), pause === Infinity)
      clearTimeout(timer)
      const end = performance.now()
      dueAt = 'value' in result ? end + Math.max(pause, PAUSE_FACTOR * (end - start)) : 0
      update((before) => ({
        ...(before.isOutdated === true ? {} : before),
        error: undefined,
        isSlow: false,
        ...result
      }))
    }
    const isWanted = (): boolean => wanted === 'now' || (wanted === 'if due' && performance.now() >= dueAt)
    const reload = async ({ isUrgent }: { isUrgent: boolean }): Promise<void> => {
      if (wanted !== 'now') wanted = isUrgent && pause !== Infinity ? 'now' : 'if due'
      if (isLoading) return
      isLoading = true
      while (isWanted() && !signal.aborted) {
        wanted = 'never'
        await request()
      }
      isLoading = false
    }
    setLoaded((before) => ({ ...before, isSlow: false, isOutdated: before.value !== undefined }))
    const unsubscribe = refreshes.subscribe((refresh) => void reload(refresh))
    return () => {
      unsubscribe()
      abort.abort()
    }
  }, keys)
  return loaded
}

async function settle<T>(request: Promise<T>, isFinal: boolean): Promise<Loaded<T>> {
  try {
    return { value: await request, ...(!isFinal && { at: Date.now() }) }
  } catch (error) {
    return requireLoginFor(error) ? {} : { error }
  }
}
