import { useLayoutEffect, useState } from 'preact/hooks'
import { requireLoginFor } from './api.ts'
import { refreshes } from './live.ts'

/** Data of a peer, and how current it is. */
export interface Loaded<T> {
  /** The last data that arrived; undefined until then. */
  readonly value?: T
  /** Why the last request failed; `value` is older then. */
  readonly error?: unknown
  /** Time of `value` in milliseconds. */
  readonly at?: number
  /** True if `value` is that of earlier keys. */
  readonly isOutdated?: boolean
}

interface LoadOptions {
  /** False for data that never changes, or is too expensive to be loaded whenever it may have changed. @default true */
  readonly isRenewed?: boolean
}

/**
 * Loads data, again whenever it may have changed. One request at a time: a slow peer is not asked more often.
 *
 * @param keys - values that `load` depends on; when one changes, the data is outdated, and loaded again
 */
export function useLoaded<T>(
  load: (signal: AbortSignal) => Promise<T>,
  keys: readonly unknown[],
  { isRenewed = true }: LoadOptions = {}
): Loaded<T> {
  const [loaded, setLoaded] = useState<Loaded<T>>({})
  // Before the browser draws: the request leaves earlier.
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
