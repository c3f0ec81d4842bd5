import { ClusterError, compareText, isDefined, isDown, parseJSON, RebalancePlanInfo, Time } from '@ipfs-cluster/api'
import type { KnownPeerInfo, PeerId, SchedulingStateInfo } from '@ipfs-cluster/api'
import type { Cluster, SchedulingState, RebalancePlan } from '@ipfs-cluster/core'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { parseArgument } from '../routing/parse-argument.ts'

/** Lists the peers that are up, followed by the other members and the other trusted IDs. Uses only local data. */
export async function knownPeers(cluster: Cluster, options?: AbortOptions): Promise<KnownPeerInfo[]> {
  const pins = await cluster.state.pinsPerPeer(options)
  const shards = cluster.erasure.shardsPerPeer()
  const schedulingStates = new Map(cluster.repair.schedulingStates().map(({ peer, kind }) => [peer, kind]))
  const common = (id: PeerId): Pick<KnownPeerInfo, 'id' | 'schedulingState' | 'pins'> => {
    return { id, schedulingState: schedulingStates.get(id) ?? '', pins: (pins.get(id) ?? 0) + (shards.get(id) ?? 0) }
  }
  const rows = cluster.members.rows()
  const up = rows.filter(({ liveness }) => liveness === 'up').sort((a, b) => compareText(a.id, b.id))
  const absent = rows
    .filter(({ liveness }) => liveness !== 'up')
    .sort((a, b) => b.lastSeen.toMilliseconds() - a.lastSeen.toMilliseconds())
  const members = [...up, ...absent].map((row): KnownPeerInfo => {
    const { id, peername, lastSeen, liveness } = row
    return { ...common(id), peername, lastSeen, isDown: isDown(row), isUnknown: liveness === 'unknown' }
  })
  const unseen = new Set(cluster.members.listed()).difference(new Set(rows.map(({ id }) => id)))
  const never = { peername: '', lastSeen: Time.ZERO, isDown: true, isUnknown: false }
  return [...members, ...Array.from(unseen, (id) => ({ ...common(id), ...never }))]
}

/**
 * Awaits a request about a peer.
 *
 * @throws ClusterError `ERR_UNKNOWN_PEER` if it fails and the peer is not known; otherwise the error of the request
 */
export async function aboutPeer<T>(cluster: Cluster, peer: PeerId | undefined, request: Promise<T>): Promise<T> {
  try {
    return await request
  } catch (cause) {
    if (peer === undefined || cluster.members.rows().some(({ id }) => id === peer)) throw cause
    throw new ClusterError('ERR_UNKNOWN_PEER', `${peer} is not a peer of this cluster`, { cause })
  }
}

export function schedulingInfo({ peer, kind, at, until, toMinimum }: SchedulingState): SchedulingStateInfo {
  const end = until === 0 ? Time.ZERO : Time.fromDate(new Date(until))
  return { peer, kind, at: Time.fromDate(new Date(at)), until: end, toMinimum }
}

export function planInfo({
  moves,
  size,
  before,
  after,
  capacity,
  blocked,
  excluded,
  getsNothing,
  isComplete
}: RebalancePlan): RebalancePlanInfo {
  return {
    moves: [...moves],
    size,
    before: Object.fromEntries(before),
    after: Object.fromEntries(after),
    capacity: Object.fromEntries(capacity),
    blocked,
    excluded: excluded && [...excluded],
    getsNothing: getsNothing && Object.fromEntries(getsNothing),
    isComplete
  }
}

/**
 * Reads a rebalance plan from a client. The plan can come from this peer, or list any other moves. The run reports
 * the omissions that the plan states.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` if the plan is malformed, or a move is incomplete
 */
export function readPlan(text: string): RebalancePlan {
  const value = parseArgument('error decoding the plan', () => parseJSON(text))
  if (typeof value !== 'object' || value === null || !('moves' in value)) {
    throw new ClusterError('ERR_BAD_REQUEST', 'error decoding the plan: it has no moves')
  }
  const { moves, before, after, capacity, blocked, excluded, isComplete } = parseArgument(
    'error decoding the plan',
    () => RebalancePlanInfo.fromJSON(value)
  )
  const isValid = moves.every(
    ({ cid, from, to, policy }) => isDefined(cid) && (policy !== undefined || (from !== '' && to !== ''))
  )
  if (!isValid)
    throw new ClusterError(
      'ERR_BAD_REQUEST',
      'error decoding the plan: each move must have the fields "cid", "from" and "to"'
    )
  return {
    moves,
    before: new Map(Object.entries(before)),
    after: new Map(Object.entries(after)),
    capacity: new Map(Object.entries(capacity ?? {})),
    blocked: Math.max(0, blocked ?? 0),
    excluded,
    isComplete: isComplete || !('is_complete' in value)
  }
}
