import { peerIdFromBytes } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { loadFacts, saveFacts } from '@ipfs-cluster/config'
import { replacementOf } from '../../members/scheduling-states.ts'
import { hasEnded } from '../../members/trust/merge-facts.ts'
import { MAX_LOST, MAX_IMPORTED_PEERS, LOST_STATE_TTL } from './defaults.ts'

/** Adds the peers of an imported pin, up to {@link MAX_IMPORTED_PEERS}. */
export function addAllocated(peers: Set<PeerId>, allocations: readonly Uint8Array[]): void {
  for (const bytes of allocations) if (peers.size < MAX_IMPORTED_PEERS) peers.add(peerIdFromBytes(bytes))
}

/**
 * Marks peers of an imported pinset as lost, in the facts file of a stopped peer. When the cluster runs, the pins of
 * the peers that do not come online are reallocated. Existing scheduling states are kept.
 */
export async function markLost(peers: Iterable<PeerId>, path: string): Promise<void> {
  const facts = await loadFacts(path)
  const lost = { kind: 'lost', until: Date.now() + LOST_STATE_TTL, toMinimum: false } as const
  for (const peer of [...peers].slice(0, MAX_LOST)) {
    const previous = facts.scheduling[peer]
    if (previous === undefined || hasEnded(previous, Date.now())) facts.scheduling[peer] = replacementOf(previous, lost)
  }
  await saveFacts(path, facts)
}
