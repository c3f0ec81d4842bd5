import type { PeerId, Safety } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { State } from '../../components/state.tsx'
import { client } from '../../state/api.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { texts } from '../../texts/index.ts'

type Losses = ReadonlyMap<PeerId, Safety>

/** What the loss of each peer would mean, by its ID; empty until it is known. */
export function useLosses(peers: readonly PeerId[]): Losses {
  return useLoaded((signal) => loadLosses(peers, signal), [client.value, peers.join()]).value ?? new Map()
}

async function loadLosses(peers: readonly PeerId[], signal: AbortSignal): Promise<Losses> {
  const losses = new Map<PeerId, Safety>()
  for (const peer of peers) losses.set(peer, await client.value.safety({ without: [peer], signal }))
  return losses
}

/** Pins that would become unavailable, or be under-replicated. */
export function Loss({ safety }: { safety: Safety | undefined }): JSX.Element {
  const t = texts.value.losses
  if (safety === undefined) return <>–</>
  const lost = safety.unavailable - safety.alreadyUnavailable
  if (lost > 0) return <State tone="bad">{t.unavailable(lost)}</State>
  if (safety.possiblyUnavailable > 0 || safety.erasure === undefined) return <State tone="unknown">{t.unknown}</State>
  if (safety.underReplicated > 0) return <State tone="warn">{t.underReplicated(safety.underReplicated)}</State>
  return <State tone="good">{t.none}</State>
}
