import { emptyPin, SCHEDULING_LABELS, UNDEFINED_CID } from '@ipfs-cluster/api'
import type { PeerId, SizedPin } from '@ipfs-cluster/api'
import { messageOf, plainLine } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import { obstacleOf, replicaSize } from '../../allocation/allocator/index.ts'
import { failureDomainsOf } from '../../allocation/failure-domains.ts'
import { isPinnedEverywhere } from '../../state/index.ts'
import type { RepairComponents } from './interface.ts'
import type { PeerStorage } from './rebalance-planner.ts'

export interface ClusterStorage {
  /** The schedulable peers that report their storage. */
  storage: Map<PeerId, PeerStorage>
  /** The other members, each with the reason as a clause. */
  omitted: Map<PeerId, string>
  /** See `RebalancePlan.excluded`. */
  excluded: PeerId[]
}

/** Queries the members for their disk usage. */
export async function readStorage(
  components: RepairComponents,
  log: Logger,
  options: AbortOptions
): Promise<ClusterStorage> {
  const { consensus, allocator, schedulingStates, peerTable, isTrustedToStore } = components
  const { storage, omitted, excluded }: ClusterStorage = { storage: new Map(), omitted: new Map(), excluded: [] }
  const domainsOf = failureDomainsOf(components)
  const pin = { ...emptyPin(UNDEFINED_CID), replicationFactorMin: 1, replicationFactorMax: 1 }
  // A plugin gives no explanation, so it excludes no peer.
  const explanation = await allocator.explain?.({ pin }, options)
  const verdicts = new Map(explanation?.peers.map((verdict) => [verdict.peer, verdict]))
  const obstacleFor = (peer: PeerId): string | undefined => {
    const verdict = verdicts.get(peer)
    return verdict === undefined ? explanation && 'it has not published its metrics' : obstacleOf(verdict)
  }
  const read = async (peer: PeerId): Promise<PeerStorage> => {
    const { repoSize, storageMax } = await components.repoStat(peer, options)
    if (repoSize > Number.MAX_SAFE_INTEGER) throw new RangeError(`it reports an invalid size of ${repoSize} bytes`)
    const tags = domainsOf(peer).flatMap((domain) => /^tag:([^=]*=.+)$/s.exec(domain)?.[1] ?? [])
    return {
      used: Number(repoSize),
      capacity: Number(storageMax),
      free: Number(storageMax - repoSize),
      // Replicas must not move from trusted peers to untrusted ones, so trust is part of the group.
      group: plainLine([isTrustedToStore(peer) ? 'trusted' : 'untrusted', ...tags].join(', ')),
      obstacle: obstacleFor(peer)
    }
  }
  await Promise.all(
    (await consensus.peers(options)).map(async (peer) => {
      const kind = schedulingStates.kindOf(peer)
      try {
        if (kind === 'none') storage.set(peer, await read(peer))
        else omitted.set(peer, `it is ${SCHEDULING_LABELS[kind] ?? kind}`)
      } catch (err) {
        options.signal?.throwIfAborted()
        log.warn(`the plan excludes ${peer}: ${messageOf(err)}`)
        omitted.set(peer, 'it did not report its storage')
        // A follower must not be able to fail every run by staying silent.
        if (isTrustedToStore(peer) && peerTable.get(peer).liveness === 'up') excluded.push(peer)
      }
    })
  )
  // The plan must not depend on the order of the replies.
  return { storage: new Map([...storage].sort(([a], [b]) => (a < b ? -1 : 1))), omitted, excluded: excluded.sort() }
}

/**
 * Replaces the disk usage of each peer with its pinned bytes. Disk usage includes cached blocks, and moved pins until
 * the next garbage collection, so a second plan would move too much. Disk usage is still the better estimate if most
 * sizes are unknown.
 *
 * @returns the loads, and the bytes to assume for a pin of unknown size
 */
export async function pinnedLoads(
  disks: ReadonlyMap<PeerId, PeerStorage>,
  pins: AsyncIterable<SizedPin>
): Promise<{ loads: ReadonlyMap<PeerId, PeerStorage>; pinSize: number }> {
  const totals = new Map([...disks].map(([peer, disk]) => [peer, { ...disk, bytes: 0, known: 0, unknown: 0 }]))
  for await (const pin of pins) {
    const size = replicaSize(pin)
    for (const peer of isPinnedEverywhere(pin) ? disks.keys() : (pin.allocations ?? [])) {
      const total = totals.get(peer)
      if (total === undefined || size === 0) continue
      total.bytes += size ?? 0
      total[size === undefined ? 'unknown' : 'known']++
    }
  }
  const sum = (field: 'used' | 'bytes' | 'known' | 'unknown'): number =>
    totals.values().reduce((all, total) => all + total[field], 0)
  if (sum('unknown') > sum('known')) {
    return { loads: disks, pinSize: Math.max(1, Math.round((sum('used') - sum('bytes')) / sum('unknown'))) }
  }
  const pinSize = Math.round(sum('bytes') / Math.max(1, sum('known')))
  for (const total of totals.values()) total.used = total.bytes + total.unknown * pinSize
  return { loads: totals, pinSize }
}
