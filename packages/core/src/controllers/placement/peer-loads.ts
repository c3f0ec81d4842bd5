import type { PeerId, SizedPin } from '@ipfs-cluster/api'
import { replicaSize } from '../../allocation/allocator/index.ts'
import { isPinnedEverywhere } from '../../state/index.ts'

/** Storage of a peer in bytes. */
export interface PeerStorage {
  readonly used: number
  readonly capacity: number
  /** The free space that the IPFS node reports. */
  readonly free: number
  /** Pins move only within a group, so that the distribution of replicas over groups does not change. */
  readonly group: string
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
