import { compareText, isPeerId } from '@ipfs-cluster/api'
import type { Alias, Overview, PeerGroup, PeerId, PeerOverview } from '@ipfs-cluster/api'
import { withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { PolicySurvey } from '../allocation/policies/index.ts'
import type { Consensus } from '../consensus/interface.ts'
import { PEER_CREATORS } from '../consensus/records/index.ts'
import type { Records } from '../consensus/records/index.ts'
import { findLastReplicas, findNeverStored, findUnfetched } from '../content/replicas/index.ts'
import type { ClusterHoldings } from '../content/replicas/index.ts'
import type { ClusterErasure } from '../content/shards/index.ts'
import type { ClusterRepair } from '../controllers/placement/index.ts'
import { MAX_DOWN_PEERS, OVERVIEW_TIMEOUT } from '../members/defaults.ts'
import type { Member } from '../members/member.ts'
import { pingOf } from '../members/metrics.ts'
import type { ClusterMetrics } from '../members/metrics.ts'
import type { PeerRow } from '../members/peer-row.ts'
import type { PeerTable } from '../members/peer-table.ts'
import type { SchedulingStates } from '../members/scheduling-states.ts'
import { pinKey } from '../state/codec/index.ts'
import { coverageOf, reportedShares } from '../tracker/volunteer/index.ts'
import { nextSteps } from './index.ts'
import type { ClusterState } from './index.ts'
import {
  emptyReport,
  flagGoApis,
  ownReply,
  presumedReply,
  queryMember,
  withDistrust,
  withStalled,
  withTrustedHeights
} from './member-replies.ts'
import type { MemberReply, ReportedPeer } from './member-replies.ts'
import type { HealthRegistry } from './registry.ts'
import { assessReplicas } from './safety.ts'
import type { SafetyComponents } from './safety.ts'
import type { PeerDirectory } from '../members/directory.ts'
import type { Facts } from '../members/trust/facts.ts'
import type { Recipients } from '../members/trust/recipients.ts'
import type { WriteTrialOptions } from './writes.ts'
import type { WriteFailure } from './interface.ts'

export interface OverviewComponents {
  peerId: PeerId
  consensus: Pick<Consensus, 'peers' | 'quorum' | 'state' | 'isTrusted'>
  freshness?: SafetyComponents['freshness']
  metrics: ClusterMetrics
  schedulingStates: Pick<SchedulingStates, 'get' | 'list'>
  member: (peer: PeerId) => Pick<Member, 'id' | 'report'>
  peers: Pick<PeerDirectory, 'isSupplementary' | 'peername'>
  facts: Pick<Facts, 'current' | 'otherEpochs'>
  /** The other peers that are trusted by their ID. */
  listed: readonly PeerId[]
  findWriteFailures: (options: WriteTrialOptions) => Promise<WriteFailure[]>
  records: Pick<Records, 'hasUsers' | 'get' | 'getMany'>
  aliases: { describe(): Promise<Alias[]> }
  policySurvey: Pick<PolicySurvey, 'report'>
  health: Pick<HealthRegistry, 'checks' | 'known'>
  peerTable: Pick<PeerTable, 'get' | 'up' | 'members' | 'foreignMembers'>
  recipients: Pick<Recipients, 'refused'>
  erasure: SafetyComponents['erasure'] & Pick<ClusterErasure, 'shardsPerPeer'>
  holdings: Pick<ClusterHoldings, 'latest' | 'lastReport' | 'lastMissing' | 'lastFailed'>
  repair: Pick<ClusterRepair, 'progress'>
  /** Peers with clock skew, each with a sentence that describes it. */
  clocks: () => ReadonlyMap<PeerId, string>
  /** False until this peer can determine which other peers are online. */
  isSettled: () => boolean
}

export interface OverviewInit {
  clusterName: string
  isRepinning: boolean
  isTrashOff?: boolean
  isFollower: boolean
}

export interface StateOptions extends AbortOptions {
  /**
   * Uses only local data, and queries no other peer.
   *
   * @default false
   */
  isLocal?: boolean
}

/** Queries all members in parallel, and counts the pins without scanning the pinset. */
export async function readState(
  components: OverviewComponents,
  { clusterName, isRepinning, isTrashOff, isFollower }: OverviewInit,
  { isLocal = false, ...options }: StateOptions = {}
): Promise<ClusterState> {
  const { peerId, consensus, metrics, schedulingStates, peerTable } = components
  const members = await consensus.peers(options)
  const [{ safety, inconclusive }, replicas, policies, writeFailures, replies] = await Promise.all([
    assessReplicas({ ...components, state: consensus.state }, { ...options, isCached: isLocal }),
    consensus.state.pinsPerPeer(options),
    components.policySurvey.report(options),
    components.findWriteFailures(options),
    isLocal ? knownReplies(components, members, options) : queryMembers(components, members, options)
  ])
  const { pins, erasure, possiblyUnavailable } = safety
  const allocated = new Map(replicas)
  for (const [peer, shards] of components.erasure.shardsPerPeer())
    allocated.set(peer, (replicas.get(peer) ?? 0) + shards)
  const isTrusted = (peer: PeerId): boolean => peer === peerId || consensus.isTrusted(peer)
  const trustOf = (peer: PeerId): string => peerTable.get(peer).trust
  const isKnownWriter = (peer: PeerId): boolean => (peer === peerId ? !isFollower : trustOf(peer) === 'untrusted')
  const online = withDistrust(withStalled(withTrustedHeights(replies, isTrusted)), { peerId, isKnownWriter })
  // Shares apply only to the pins that are allocated to every peer.
  const shares = pins.total > 0 && pins.allocatedEverywhere === 0 ? new Map<PeerId, number>() : reportedShares(metrics)
  const facts = components.facts.current
  const needsCredentials = components.records.hasUsers || facts.requiresCredentials
  const deservesTrust = (peer: PeerId): boolean =>
    facts.requiresInvitation ? trustOf(peer) === 'trusted' : trustOf(peer) !== 'revoked'
  const { listed } = components
  // A production cluster expects each invited peer to start. Elsewhere, the lists often name former peers.
  const expected = facts.requiresInvitation ? [...new Set(listed).intersection(new Set(facts.trusted))] : []
  const creators = isLocal || isFollower ? undefined : await creatorsOfPeers(components, [peerId, ...listed])
  const reported = [...online, ...absentPeers(peerTable.members(), members, allocated, expected)]
  const unallocated = reported.flatMap(({ id }) => (allocated.get(id) ? [] : id))
  const lastReplicas = await countLastReplicas(components, unallocated, options)
  const all = reported
    .map((peer) => ({
      ...peer,
      ...(peer.state !== 'up' && peerTable.get(peer.id).liveness === 'unknown' && { state: 'unknown' }),
      peername: peer.peername || components.peers.peername(peer.id),
      allocated: allocated.get(peer.id) ?? 0,
      ...(lastReplicas.has(peer.id) && { retained: Math.max(peer.retained ?? 0, lastReplicas.get(peer.id) ?? 0) }),
      problems: components.health.known(peer.problems),
      invitedBy: creators?.get(peer.id),
      role: peerTable.get(peer.id).role,
      trust: trustOf(peer.id),
      distrusts: peer.distrusts.filter(deservesTrust),
      share: shares.get(peer.id),
      schedulingState: schedulingStates.get(peer.id)?.kind ?? ''
    }))
    .map((peer) => (needsCredentials && isTrusted(peer.id) ? flagGoApis(peer) : peer))
    .sort(byName)
  // An untrusted member of Raft still counts toward the quorum.
  const isUninvited = ({ id, trust }: PeerOverview): boolean =>
    trust === 'untrusted' && facts.requiresInvitation && (consensus.quorum === undefined || !members.includes(id))
  const isOptional = (peer: PeerOverview): boolean =>
    (peer.trust === 'follower' || isUninvited(peer)) &&
    (peer.allocated === 0 || components.peers.isSupplementary(peer.id)) &&
    peer.id !== peerId
  // A trusted peer must not hide by declaring that it is a follower.
  const writers = all.flatMap(({ id, trust }) => (trust === 'trusted' ? id : []))
  const otherTrusted = [...new Set(listed).difference(new Set(writers))]
  const refused = components.recipients.refused()
  const foreignMembers = peerTable.foreignMembers()
  // Clusters that share a secret receive each other's pings. The `cluster_name` check reports a misnamed member.
  const isOfOtherCluster = ({ id }: PeerOverview): boolean => refused.get(id) === 'foreign' && !foreignMembers.has(id)
  const followers = all.filter((peer) => isOptional(peer) && peer.state !== 'down' && !isOfOtherCluster(peer))
  // Each peer repairs only the pins that it coordinates, so the progress of all trusted peers is combined.
  const repair = components.repair.progress()
  const others = replies.filter(({ peer }) => peer.id !== peerId && isTrusted(peer.id))
  const required = all.filter((peer) => !isOptional(peer))
  const failedPins = countFailedPins(components, required)
  return {
    followers,
    ...(otherTrusted.length > 0 && { otherTrusted }),
    facts,
    otherEpochs: components.facts.otherEpochs,
    foreignMembers,
    networks: new Map(members.map((peer) => [peer, pingOf(metrics, peer).ipfsNetwork])),
    refusing: new Set(members.filter((peer) => pingOf(metrics, peer).refusedNodes !== undefined)),
    refused,
    settings: new Map(replies.map(({ peer, settings }) => [peer.id, settings])),
    writeFailures,
    peer: peerId,
    cluster: clusterName,
    repinning: isRepinning,
    ...(isTrashOff === true && { isTrashOff }),
    quorum: consensus.quorum,
    pins,
    ...(failedPins > 0 && { failedPins }),
    unfetched: pins.unavailable === 0 ? 0 : (await findUnfetched(components, writers, options)).length,
    erasure,
    volunteers: shares.size === 0 ? undefined : coverageOf(shares),
    peers: required,
    policies,
    aliases: await withoutNeverStored(components, await components.aliases.describe()),
    possiblyUnavailable,
    inconclusive,
    unreported: replies.flatMap(({ peer, isUnreported }) => (isUnreported === true ? peer.id : [])),
    undecided: new Map(replies.map(({ peer, undecided = [] }) => [peer.id, undecided])),
    unscrubbed: replies.flatMap(({ peer, isScrubbed }) => (isScrubbed === false ? peer.id : [])),
    repair: { ...repair, failed: others.reduce((sum, { failedRepairs = 0 }) => sum + failedRepairs, repair.failed) },
    clocks: new Map([...components.clocks()].filter(([peer]) => isTrusted(peer) || allocated.has(peer))),
    peerChecks: components.health.checks,
    isComplete: !isLocal,
    isSettled: components.isSettled()
  }
}

/** The part of a state that users see, with recommendations. */
export function overviewOf(state: ClusterState): Overview {
  const {
    followers,
    facts: _facts,
    otherEpochs: _otherEpochs,
    foreignMembers: _foreignMembers,
    networks: _networks,
    refusing: _refusing,
    refused: _refused,
    settings: _settings,
    writeFailures: _writeFailures,
    policies: _policies,
    aliases: _aliases,
    possiblyUnavailable: _possiblyUnavailable,
    unfetched: _unfetched,
    inconclusive: _inconclusive,
    unreported: _unreported,
    undecided: _undecided,
    unscrubbed: _unscrubbed,
    peerChecks: _peerChecks,
    repair: _repair,
    clocks: _clocks,
    isComplete: _isComplete,
    isSettled: _isSettled,
    ...overview
  } = state
  return { ...overview, peers: [...overview.peers, ...followers].sort(byName), next: nextSteps(state) }
}

/**
 * Hides the versions of an alias whose pending content no peer can find. That is a problem of the user who has deployed
 * it, not of the cluster.
 */
async function withoutNeverStored({ consensus, holdings }: OverviewComponents, aliases: Alias[]): Promise<Alias[]> {
  const pendingKey = ({ versions: [newest] }: Alias): string => (newest?.state === 'pending' ? pinKey(newest.cid) : '')
  const keys = aliases.map(pendingKey).filter(Boolean)
  const neverStored = new Set(await findNeverStored(consensus.state, holdings.latest(), keys))
  return aliases.map((alias) => (neverStored.has(pendingKey(alias)) ? { ...alias, versions: [] } : alias))
}

/** Counts a pin once, however many peers have failed. A peer with too many failures reports only their number. */
function countFailedPins({ holdings }: OverviewComponents, peers: readonly PeerOverview[]): number {
  const up = peers.filter(({ state }) => state === 'up')
  const listed = new Set(up.flatMap(({ id }) => [...holdings.lastFailed(id)]))
  return Math.max(listed.size, ...up.map(({ failed = 0 }) => failed))
}

function byName(a: PeerOverview, b: PeerOverview): number {
  return compareText(a.peername, b.peername) || compareText(a.id, b.id)
}

/**
 * Groups peers by the value of a tag. The peers without that tag come last.
 *
 * @param tags - the last known tags, so that a peer that is down stays in its group
 */
export function groupsOf(
  peers: readonly PeerOverview[],
  tag: string,
  tags: ReadonlyMap<PeerId, Readonly<Record<string, string>>>
): PeerGroup[] {
  const valueOf = ({ id }: PeerOverview): string =>
    Object.entries(tags.get(id) ?? {}).find(([name]) => name === tag)?.[1] ?? ''
  return Array.from(Map.groupBy(peers, valueOf), ([value, members]) => ({
    value,
    peers: members.map(({ id }) => id),
    up: members.filter(({ state }) => state === 'up').length,
    allocated: members.reduce((sum, { allocated }) => sum + allocated, 0)
  })).sort((a, b) => Number(a.value === '') - Number(b.value === '') || compareText(a.value, b.value))
}

/** Counts the possible last replicas on each draining peer without allocations. Peers beyond a limit are omitted. */
async function countLastReplicas(
  { consensus, holdings, schedulingStates }: OverviewComponents,
  unallocated: readonly PeerId[],
  options: AbortOptions
): Promise<Map<PeerId, number>> {
  const leaving = schedulingStates.list().flatMap(({ peer, kind }) => (kind === 'drain' ? peer : []))
  const counts = new Map<PeerId, number>()
  for (const peer of unallocated.filter((each) => leaving.includes(each)).slice(0, MAX_DOWN_PEERS)) {
    const drained = { peer, report: holdings.lastReport(peer), leaving }
    const { count } = await findLastReplicas(consensus.state, holdings.latest(), drained, options)
    if (count > 0) counts.set(peer, count)
  }
  return counts
}

async function queryMembers(
  { member }: OverviewComponents,
  members: readonly PeerId[],
  options: AbortOptions
): Promise<MemberReply[]> {
  const signal = withTimeout(OVERVIEW_TIMEOUT, options.signal)
  const replies = await Promise.all(members.map(async (peer) => queryMember(peer, member(peer), { signal })))
  options.signal?.throwIfAborted()
  return replies
}

async function knownReplies(
  { peerId, peerTable, member }: OverviewComponents,
  members: readonly PeerId[],
  options: AbortOptions
): Promise<MemberReply[]> {
  const online = new Set(peerTable.up())
  const own = await ownReply(peerId, member(peerId), options)
  return members.map((peer) => (peer === peerId ? own : presumedReply(peer, online.has(peer))))
}

async function creatorsOfPeers(
  { records }: OverviewComponents,
  peers: readonly PeerId[]
): Promise<Map<PeerId, string | undefined>> {
  return new Map(
    await Promise.all(peers.map(async (peer) => [peer, (await records.get(PEER_CREATORS, peer))?.createdBy] as const))
  )
}

/** Former members, and unknown peers that are expected or that pins are allocated to. */
function absentPeers(
  rows: readonly PeerRow[],
  members: readonly PeerId[],
  allocated: ReadonlyMap<PeerId, number>,
  expected: readonly PeerId[]
): ReportedPeer[] {
  const former = rows
    .filter(({ id, liveness }) => liveness !== 'up' && !members.includes(id))
    .map(({ id, peername, lastSeen }): ReportedPeer => ({
      ...emptyReport({ id, peername, state: 'down' }),
      lastSeen
    }))
  const knownIds = new Set([...members, ...former.map(({ id }) => id)])
  const holders = [...allocated]
    .filter(([id]) => !knownIds.has(id) && isPeerId(id))
    .sort(([, a], [, b]) => b - a)
    .slice(0, MAX_DOWN_PEERS)
  const unknown = new Set([...holders.map(([id]) => id), ...expected]).difference(knownIds)
  return [...former, ...Array.from(unknown, (id) => emptyReport({ id, peername: '', state: 'down' }))]
}
