import { signal } from '@preact/signals'
import type { ReadonlySignal } from '@preact/signals'
import { client, needsLogin } from './api.ts'
import { silentSince } from './contact.ts'

/** Milliseconds between two reloads of the displayed data while events arrive. */
const PACE = 2_000

/** Milliseconds between two reloads without events. Changes of free space and progress cause no events. */
const POLL_INTERVAL = 10_000

/** Milliseconds until a broken stream is opened again. */
const RETRY_DELAY = 3_000

const latest = signal({ isUrgent: false })

/**
 * Changes when data may have changed: after events, after actions of the user, and every few seconds. An urgent refresh
 * also reloads the data that is expensive to load.
 */
export const refreshes: ReadonlySignal<{ readonly isUrgent: boolean }> = latest

/** Reloads the displayed data. */
export function refresh(isUrgent = true): void {
  latest.value = { isUrgent }
}

/**
 * Reads an endless stream, and opens it again whenever it ends.
 *
 * @param onEnd - called with the error, or with undefined if the peer has closed the stream
 */
export async function keepOpen(
  read: () => Promise<void>,
  onEnd: (error: unknown) => void,
  signal: AbortSignal
): Promise<void> {
  while (!signal.aborted) {
    const error = await read().catch((cause: unknown) => cause)
    if (signal.aborted) return
    onEnd(error)
    await new Promise((resolve) => setTimeout(resolve, RETRY_DELAY))
  }
}

/**
 * The events that cause a reload. The list omits `pin:complete` and `pin:failed`, which would make the peer poll every
 * new pin.
 */
const EVENTS = [
  'pin:put',
  'pin:delete',
  'pin:status',
  'peer:joined',
  'peer:left',
  'alert',
  'check:changed',
  'alias:changed',
  'erasure:critical',
  'erasure:healthy'
] as const

/** Follows the changes of the cluster. A hidden tab costs nothing: its stream is closed, and continued later. */
export function followChanges(): void {
  let lastEventId = ''
  let abort: AbortController | undefined
  let timer: ReturnType<typeof setTimeout> | undefined
  const refreshSoon = (): void => {
    timer ??= setTimeout(() => {
      timer = undefined
      refresh(false)
    }, PACE)
  }
  const follow = (signal: AbortSignal): Promise<void> => {
    const read = async (): Promise<void> => {
      for await (const { id } of client.value.events({ types: EVENTS, signal, lastEventId })) {
        lastEventId = id
        refreshSoon()
      }
    }
    // The reload makes the screens show the error.
    return keepOpen(read, () => refresh(false), signal)
  }
  const update = (): void => {
    const isActive = document.visibilityState === 'visible' && !needsLogin.value
    if (isActive === (abort !== undefined)) return
    abort?.abort()
    abort = isActive ? new AbortController() : undefined
    if (abort === undefined) return
    // The refresh is deferred, because after a login the screen of the previous user must be removed first.
    setTimeout(() => refresh())
    void follow(abort.signal)
  }
  document.addEventListener('visibilitychange', update)
  needsLogin.subscribe(update)
  let wasSilent = false
  silentSince.subscribe((since) => {
    if (wasSilent && since === undefined) setTimeout(() => refresh())
    wasSilent = since !== undefined
  })
  setInterval(() => abort && refresh(false), POLL_INTERVAL)
}
