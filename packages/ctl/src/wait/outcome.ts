import { replicasOf, shortfallOf, statusReason, stayingPeersOf, verdictOf } from '@ipfs-cluster/api'
import type { CountedPinInfo, PeerId, Pin, Verdict } from '@ipfs-cluster/api'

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
  readonly state: 'reached' | 'failed' | 'waiting'
  readonly progress: string
  /** Why the wait has failed, one hint for each cause. */
  readonly causes: readonly string[]
}

const FAILED = new Set(['undefined', 'cluster_error', 'pin_error', 'unpin_error'])
const MAX_NAMED_FAILURES = 3

const TRUST_ADVICE =
  'To keep pins on trusted peers, set cluster.pin_only_on_trusted_peers. To rely on a peer, name it in --allocations.'

export function outcomeOf(info: CountedPinInfo, goal: WaitGoal): Outcome {
  if (goal.target === 'unpinned') return unpinOutcome(info, goal.limit)
  if (info.shards === undefined) return pinOutcome(info, goal)
  const { state, reason } = info.shards
  return { state: stateOf(state), progress: reason, causes: [reason] }
}

/** Restricts a status to the peers that keep a pin. The others leave it, because they violate its policy. */
export function withoutLeavingPeers(info: CountedPinInfo, pin: Pin): CountedPinInfo {
  const staying = stayingPeersOf(pin)
  return staying.length === 0 ? info : { ...info, allocations: staying }
}

function pinOutcome(info: CountedPinInfo, { limit, pin }: WaitGoal): Outcome {
  const { peerMap, allocations } = info
  const minimum = pin?.replicationFactorMin ?? 0
  let replicas = replicasOf(info)
  // A higher `--wait-limit` waits for the replicas of followers too. As in the Go release, it ends at all peers.
  const isRaised = limit > Math.max(replicas.length, minimum)
  if (isRaised) replicas = replicasOf({ ...info, peerRoles: undefined })
  const peers = allocations?.length ? Object.keys(peerMap).length : replicas.length
  const needed = limit <= 0 ? minimum : Math.min(limit, Math.max(peers, minimum))
  const verdict = verdictOf({ replicationFactorMin: needed, needsAll: limit <= 0 }, replicas)
  const nameOf = (peer: PeerId): string => peerMap[peer]?.peername || peer
  const failed = [...verdict.missing, ...verdict.unknown]
  const isClaimed = verdict.count >= verdict.needed
  const causes =
    isClaimed || verdict.shared.length > 0
      ? [shortfallOf(verdict, nameOf, (peer) => statusReason(peerMap[peer])), ...(isClaimed ? [TRUST_ADVICE] : [])]
      : failuresOf(info, failed)
  return { state: stateOf(verdict.state), progress: `pinned on ${verdict.count} of ${verdict.needed} peers`, causes }
}

/** As with the client of the Go release, any failure ends the wait. */
function unpinOutcome(info: CountedPinInfo, limit: number): Outcome {
  const entries = Object.entries(info.peerMap)
  const failed = entries.flatMap(([peer, { status }]) => (FAILED.has(status) ? peer : []))
  const done = entries.filter(([, { status }]) => status === 'unpinned').length
  const needed = limit > 0 ? Math.min(limit, entries.length) : entries.length
  const state = done >= needed ? 'reached' : 'waiting'
  const progress = `unpinned on ${done} of ${needed} peers`
  return { state: failed.length > 0 ? 'failed' : state, progress, causes: failuresOf(info, failed) }
}

function stateOf(verdict: Verdict['state']): Outcome['state'] {
  if (verdict === 'stored') return 'reached'
  return verdict === 'pending' ? 'waiting' : 'failed'
}

function failuresOf(info: CountedPinInfo, peers: readonly PeerId[]): string[] {
  return peers
    .slice(0, MAX_NAMED_FAILURES)
    .map((peer) => `${info.peerMap[peer]?.peername || peer}: ${statusReason(info.peerMap[peer])}`)
}
