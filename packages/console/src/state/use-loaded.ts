import { useLayoutEffect, useState } from 'preact/hooks'
import { requireLoginFor } from './api.ts'
import { refreshes } from './live.ts'

/** Data from a peer, with its age and the last error. */
export interface Loaded<T> {
  /** The last data that arrived; undefined until then. */
  readonly value?: T
  /** The error of the last request. If it is set, `value` comes from an earlier request. */
  readonly error?: unknown
  /** Time of `value` in milliseconds. */
  readonly at?: number
  /** True if `value` was loaded for earlier keys. */
  readonly isOutdated?: boolean
}

interface LoadOptions {
  /**
   * False for data that never changes, or is too expensive to be loaded whenever it may have changed.
   *
   * @default true
   */
  readonly isRenewed?: boolean
}

/**
 * Loads data, and reloads it whenever it may have changed. Only one request runs at a time, so that requests do not
 * pile up on a slow peer.
 *
 * @param keys - the values that `load` depends on. When one changes, the data is marked as outdated and reloaded.
 */
export function useLoaded<T>(
  load: (signal: AbortSignal) => Promise<T>,
  keys: readonly unknown[],
  { isRenewed = true }: LoadOptions = {}
): Loaded<T> {
  const [loaded, setLoaded] = useState<Loaded<T>>({})
  // A layout effect runs before the browser paints, so the request starts earlier.
  useLayoutEffect(() => {
    const abort = new AbortController()
    const { signal } = abort
    let isLoading = false
    let isStale = false
    const reload = async (): Promise<void> => {
      isStale = true
      if (isLoading) return
      isLoading = true
      while (isStale && !signal.aborted) {
        isStale = false
        const result = await settle(load(signal))
        if (!signal.aborted)
          setLoaded((before) => ({ ...(before.isOutdated === true ? {} : before), error: undefined, ...result }))
      }
      isLoading = false
    }
    setLoaded((before) => ({ ...before, isOutdated: before.value !== undefined }))
    const unsubscribe = isRenewed ? refreshes.subscribe(() => void reload()) : void reload()
    return () => {
      unsubscribe?.()
      abort.abort()
    }
  }, keys)
  return loaded
}

async function settle<T>(request: Promise<T>): Promise<Loaded<T>> {
  try {
    return { value: await request, at: Date.now() }
  } catch (error) {
    return requireLoginFor(error) ? {} : { error }
  }
}
