/**
 * While the bucket of the IPFS node is unreadable, its pins have the status `cluster_error`. With `pinned`, other peers
 * would release their replicas. With `pin_error`, repair would move the pins.
 */
import { matchesFilter, TrackerStatusBits } from '@ipfs-cluster/api'
import type { PinInfo, StatusFilter } from '@ipfs-cluster/api'
import { detailedEntry, infoOf, settledDetail } from '../tracker/index.ts'
import type { MemberEntry, StatusCounts } from '../tracker/index.ts'

const ERROR = 'the S3 bucket of the IPFS node is failing. Run "ipfs-cluster-ctl health checks"'

export function outageStatus(info: PinInfo): PinInfo {
  if (info.status !== 'pinned') return info
  const detail = {
    ...settledDetail('cluster_error', ERROR),
    reason: 'the replica counts again when the bucket recovers'
  }
  return { ...info, status: 'cluster_error', error: ERROR, detail }
}

export async function* outageStatuses(
  list: (filter: StatusFilter) => AsyncIterable<PinInfo>,
  filter: StatusFilter
): AsyncGenerator<PinInfo> {
  for await (const info of list(widen(filter))) {
    const corrected = outageStatus(info)
    if (matchesFilter(corrected.status, filter)) yield corrected
  }
}

export async function* outageListing(
  list: (filter: StatusFilter) => AsyncIterable<readonly MemberEntry[]>,
  filter: StatusFilter
): AsyncGenerator<readonly MemberEntry[]> {
  for await (const entries of list(widen(filter))) {
    const corrected = entries.flatMap((entry) => {
      const [peer] = entry.peers
      if ((peer.info === undefined ? peer.status : peer.info.status) !== 'pinned') return entry
      return matchesFilter('cluster_error', filter) ? detailedEntry(entry.key, outageStatus(infoOf(entry))) : []
    })
    if (corrected.length > 0) yield corrected
  }
}

export function outageCounts(counts: StatusCounts): StatusCounts {
  const { pinned, ...others } = counts.statuses
  if (pinned === undefined) return counts
  return { ...counts, statuses: { ...others, cluster_error: pinned + (others.cluster_error ?? 0) } }
}

function widen(filter: StatusFilter): StatusFilter {
  return (filter & TrackerStatusBits.cluster_error) === 0 ? filter : filter | TrackerStatusBits.pinned
}
