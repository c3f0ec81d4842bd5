import { obstaclesOf, peersWith, plainReason, replicasOf, verdictOf } from '@ipfs-cluster/api'
import type { CountedPinInfo, Pin, Verdict } from '@ipfs-cluster/api'

export type WaitTarget = 'pinned' | 'unpinned'

export interface WaitGoal {
  readonly target: WaitTarget
  /** Number of peers that must reach the target. With 0 or less, all peers must. */
  readonly limit: number
  /** The awaited pin. Its minimum applies to a wait for all peers too. */
  readonly pin?: Pin | undefined
}

/** The state of a wait after one status. */
export interface Outcome {
  /** `stored` also stands for a finished unpin. The wait continues only while it is `pending`. */
  readonly state: Verdict['state']
  readonly progress: string
  /** Why the wait has failed, one hint for each cause. */
  readonly causes: readonly string[]
}

const SHARED_ADVICE = 'Give each peer its own IPFS node, in ipfs_connector.ipfshttp.node_multiaddress, and restart it.'
const TRUST_ADVICE =
  'To keep pins on trusted peers, set cluster.pin_only_on_trusted_peers. To rely on a peer, name it in --allocations.'

export function outcomeOf(info: CountedPinInfo, { target, limit, pin }: WaitGoal): Outcome {
  if (target === 'unpinned') return unpinOutcome(info, limit)
  if (info.shards) return { ...info.shards, progress: info.shards.reason, causes: [info.shards.reason] }
  const minimum = pin?.replicationFactorMin ?? 0
  // A higher `--wait-limit` waits for the replicas of followers too. As in the Go release, it ends at all peers.
  const includesFollowers = limit > Math.max(replicasOf(info).length, minimum)
  const replicas = replicasOf(info, { includesFollowers })
  const peers = info.allocations?.length ? Object.keys(info.peerMap).length : replicas.length
  const replicationFactorMin = limit <= 0 ? minimum : Math.min(limit, Math.max(peers, minimum))
  const verdict = verdictOf({ replicationFactorMin, needsAll: limit <= 0 }, replicas)
  const advice = peersWith(verdict, 'shared').length > 0 ? [SHARED_ADVICE] : []
  if (verdict.count === 0 && peersWith(verdict, 'claimed').length > 0) advice.push(TRUST_ADVICE)
  const progress = `pinned on ${verdict.count} of ${verdict.needed} peers`
  return { state: verdict.state, progress, causes: [...advice, ...obstaclesOf(verdict)] }
}

/** As with the client of the Go release, any failure ends the wait. */
function unpinOutcome({ peerMap }: CountedPinInfo, limit: number): Outcome {
  const entries = Object.entries(peerMap)
  const failed = entries.filter(([, { status }]) => status === 'undefined' || status.endsWith('_error'))
  const causes = failed.map(([peer, each]) => `${each.peername || peer}: ${plainReason(each.error) || each.status}`)
  const done = entries.filter(([, { status }]) => status === 'unpinned').length
  const needed = limit > 0 ? Math.min(limit, entries.length) : entries.length
  const state = done >= needed ? 'stored' : 'pending'
  return { state: failed.length > 0 ? 'failed' : state, progress: `unpinned on ${done} of ${needed} peers`, causes }
}
