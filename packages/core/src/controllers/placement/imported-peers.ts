import { peerIdFromBytes } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import type { Datastore } from '@ipfs-cluster/datastore'
import { nullLogger } from '@ipfs-cluster/runtime'
import { MAX_LOST, MAX_IMPORTED_PEERS, LOST_STATE_TTL } from './defaults.ts'
import { SchedulingStates } from '../../members/scheduling-states.ts'

/** Adds the peers of an imported pin, up to {@link MAX_IMPORTED_PEERS}. */
export function addAllocated(peers: Set<PeerId>, allocations: readonly Uint8Array[]): void {
  for (const bytes of allocations) if (peers.size < MAX_IMPORTED_PEERS) peers.add(peerIdFromBytes(bytes))
}

/**
 * Marks peers of an imported pinset as lost, in the datastore of a stopped peer. When the cluster runs, the pins of
 * those that do not come online are reallocated. Existing scheduling states are kept.
 */
export async function markLost(peers: Iterable<PeerId>, datastore: Datastore): Promise<void> {
  const schedulingStates = new SchedulingStates({ logger: nullLogger, isTrusted: () => true, datastore })
  await schedulingStates.afterStart()
  const until = Date.now() + LOST_STATE_TTL
  for (const peer of [...peers].slice(0, MAX_LOST)) {
    if (schedulingStates.kindOf(peer) === 'none')
      await schedulingStates.set({ peer, kind: 'lost', until, toMinimum: false })
  }
  await schedulingStates.stop()
}
