/**
 * Cleans up after adds and removals of sharded pins that were interrupted, or that overlapped.
 *
 * States: a child pin with a lease belongs to the peer that the lease names (see `ChildPins`). It is *orphaned* if the
 * lease names this peer and the operation has ended, or if the named peer is not expected back. It is then removed, or
 * loses its lease if a sharded pin needs it.
 *
 * Invariant: no child pin of a pinned CID is removed. Child pins that a concurrent removal has taken from a recent add
 * are pinned again.
 *
 * Restart: each scan finds the leases. Events are not used, which gives concurrent changes time to arrive. Recent adds
 * are only in memory.
 */
import { controlKey } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { PeerTable } from '../../members/peer-table.ts'
import type { Coordination } from '../../members/coordination.ts'
import type { RemovalGate } from '../../members/removal-gate.ts'
import type { ChildPins } from '../../operations/pin/sharded/child-pins.ts'
import type { RecentShards } from '../../operations/pin/sharded/recent-shards.ts'
import { pinKeyToCid } from '../../state/codec/index.ts'
import { leaseHolderOf } from '../../state/index.ts'
import type { PinState } from '../../state/index.ts'
import type { Controller } from '../runtime/index.ts'

const LEASE_KEYS = [controlKey('adding'), controlKey('removing')]

/**
 * Maximum number of orphans that one scan collects. They are removed together, because that takes a search of the
 * pinset.
 */
const MAX_ORPHANS = 1000

export interface OrphanedShardsComponents {
  peerId: PeerId
  state: Pick<PinState, 'get'>
  coordination: Pick<Coordination, 'isCoordinator'>
  peerTable: Pick<PeerTable, 'isForgotten'>
  childPins: Pick<ChildPins, 'isActive' | 'collect'>
  removalGate: Pick<RemovalGate, 'allows'>
}

export function orphanedShardsController({
  peerId,
  state,
  coordination,
  peerTable,
  childPins,
  removalGate
}: OrphanedShardsComponents): Controller {
  function isOrphan(pin: Pin): boolean {
    const peer = leaseHolderOf(pin)
    if (peer === peerId) return !childPins.isActive(pin.cid)
    return peer !== undefined && coordination.isCoordinator(pin.cid) && peerTable.isForgotten(peer, pin.timestamp)
  }

  return {
    name: 'orphaned-shards',
    needs: ['pinset'],
    concurrency: MAX_ORPHANS,
    async *keys({ scan }) {
      const orphans: string[] = []
      await scan((views) => {
        for (const view of views) {
          const hasLease = view.type !== 'pin' && LEASE_KEYS.some((key) => view.metadata.includes(key))
          if (hasLease && orphans.length < MAX_ORPHANS && isOrphan(view.decode())) orphans.push(view.key)
        }
      })
      yield* orphans
    },
    backoff: { initial: 1000, max: 60_000 },
    async reconcile(key, { signal }) {
      if (!(await removalGate.allows({ signal }))) return 'wait'
      const pin = await state.get(pinKeyToCid(key), { signal })
      return pin !== undefined && isOrphan(pin) ? childPins.collect(pin, { signal }) : undefined
    }
  }
}

export function recentShardsController(recentShards: RecentShards): Controller {
  return {
    name: 'recent-shards',
    concurrency: 1,
    keys: () => recentShards.keys(),
    reconcile: (key, { signal }) => recentShards.restore(key, { signal })
  }
}
