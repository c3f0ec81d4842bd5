import { ClusterError } from '@ipfs-cluster/api'
import { createContext } from 'preact'
import type { ComponentChildren, JSX } from 'preact'
import { useContext, useLayoutEffect } from 'preact/hooks'
import { messageOf } from '../logic/message.ts'
import { ageOf } from '../state/ages.ts'
import { silentSince } from '../state/contact.ts'
import { refresh, refreshes } from '../state/live.ts'
import type { Loaded } from '../state/use-loaded.ts'
import { Untrusted } from './untrusted.tsx'

/** Milliseconds after which data shows its age. Most data is reloaded much sooner. */
const OLD = 30_000

/** Is called with 1 when data starts to load, and with -1 when it ends. A dialog waits for the effects that it shows. */
export const LoadingCount = createContext<(change: number) => void>(() => {})

interface DataProps<T> {
  readonly of: Loaded<T>
  readonly children: (value: T) => ComponentChildren
}

/** Shows data once it has loaded, and says so whenever it is not current. */
export function Data<T>({ of, children }: DataProps<T>): JSX.Element {
  return (
    <>
      <Freshness of={of} />
      {of.value !== undefined && children(of.value)}
    </>
  )
}

function Freshness({ of: { value, error, at, isSlow = false } }: { of: Loaded<unknown> }): JSX.Element | null {
  void refreshes.value
  const age = at === undefined ? '' : ` Last update: ${ageOf(at)}.`
  // `Contact` reports a peer that does not respond once for the whole page.
  const isSilent =
    (error instanceof ClusterError && error.code === 'ERR_UNREACHABLE') || silentSince.value !== undefined
  if (isSilent) return value === undefined ? <p class="muted">Not loaded, because this peer does not respond.</p> : null
  if (error !== undefined)
    return (
      <p class="failure" role="alert">
        <Untrusted text={messageOf(error)} max={1000} />
        {age}
      </p>
    )
  if (value === undefined) return <Loading isSlow={isSlow} />
  if (isSlow) return <p class="stale">The peer is slow to respond. It may be waiting for another peer.{age}</p>
  if (at === undefined || Date.now() - at < OLD) return null
  return (
    <p class="stale buttons">
      {age}
      <button type="button" onClick={() => refresh()}>
        Refresh
      </button>
    </p>
  )
}

function Loading({ isSlow }: { isSlow: boolean }): JSX.Element {
  const count = useContext(LoadingCount)
  useLayoutEffect(() => {
    count(1)
    return () => count(-1)
  }, [count])
  return <p class="loading">Loading…{isSlow && ' The peer is slow to respond. It may be waiting for another peer.'}</p>
}
