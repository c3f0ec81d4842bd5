import { Time } from '@ipfs-cluster/api'
import { tryParseCid } from '@ipfs-cluster/api'
import type { Id, PeerId, PeerOverview } from '@ipfs-cluster/api'
import { isRefusal } from '@ipfs-cluster/gorpc'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { Member } from '../members/member.ts'
import type { PeerReport } from '../members/peer-report.ts'
import { MAX_DEADLINES } from './deadlines.ts'
import { API_NAMES, BUCKET_FAULTS, HISTORY_FAULTS, isGoPeer } from './index.ts'
import * as checks from './peer-checks.ts'

/** The part of a {@link PeerOverview} that the peer reports itself. */
export type ReportedPeer = Omit<PeerOverview, 'allocated' | 'schedulingState' | 'role' | 'trust'>

/** A peer that reported nothing. */
export function emptyReport(peer: Pick<ReportedPeer, 'id' | 'peername' | 'state'>): ReportedPeer {
  const unknown = {
    lastSeen: Time.ZERO,
    error: '',
    version: '',
    ipfsAgent: '',
    ipfsError: '',
    distrusts: [],
    problems: {}
  }
  return { ...unknown, ...peer }
}

/** Reply of a member to the queries of an overview. */
export interface MemberReply {
  readonly peer: ReportedPeer
  /** Peers that the member does not trust. Absent if the member does not report them, like a Go peer. */
  readonly distrusts?: readonly PeerId[] | undefined
  /** See {@link PeerReport.stalled}. */
  readonly stalled?: readonly PeerId[] | undefined
  /** See {@link PeerReport.settings}. */
  readonly settings?: PeerReport['settings']
  /** See {@link PeerReport.undecided}. */
  readonly undecided?: readonly string[] | undefined
  /** See {@link PeerReport.failedRepairs}. */
  readonly failedRepairs?: number | undefined
  /** True if the member refused a call, and so does not trust this peer. */
  readonly isRefusing: boolean
  /** True if the member is up, but its report has failed. @default false */
  readonly isUnreported?: boolean
  /** See {@link PeerReport.isScrubbed}. Absent if the member was not queried. */
  readonly isScrubbed?: boolean
}

/** Queries a member for an overview. Never throws: a member that does not respond has the state `unreachable`. */
export async function queryMember(
  peer: PeerId,
  member: Pick<Member, 'id' | 'report'>,
  options: AbortOptions
): Promise<MemberReply> {
  const [id, report] = await Promise.allSettled([member.id(options), member.report(options)])
  if (id.status === 'rejected') {
    const unreachable = emptyReport({ id: peer, peername: '', state: 'unreachable' })
    return { peer: { ...unreachable, error: messageOf(id.reason) }, isRefusing: false }
  }
  const { peername, version, ipfs, distrusts }: Id = id.value
  const up = { ...emptyReport({ id: peer, peername, state: 'up' }), version, ipfsError: ipfs.error }
  const facts: PeerReport = report.status === 'fulfilled' ? report.value : {}
  // Go peers do not report problems, so this peer runs the checks for them.
  const found = [checks.ipfs, checks.capacity].filter(
    (check) => check.isFailing({ ipfsError: ipfs.error, ...facts.repoStat }) === true
  )
  const problems = facts.problems ?? Object.fromEntries(found.map(({ name }) => [name, Time.ZERO]))
  return {
    peer: withReport(up, { ...facts, problems }),
    stalled: facts.stalled,
    settings: facts.settings,
    undecided: facts.undecided,
    failedRepairs: facts.failedRepairs,
    distrusts,
    isRefusing: report.status === 'rejected' && isRefusal(report.reason),
    isUnreported: report.status === 'rejected' && !isRefusal(report.reason),
    isScrubbed: facts.isScrubbed === true
  }
}

/** Builds the reply of a member from local data, without querying it. */
export function presumedReply(peer: PeerId, isOnline: boolean): MemberReply {
  return { peer: emptyReport({ id: peer, peername: '', state: isOnline ? 'up' : 'unreachable' }), isRefusing: false }
}

/** The report of this peer as its reply. */
export async function ownReply(
  self: PeerId,
  member: Pick<Member, 'report'>,
  options: AbortOptions
): Promise<MemberReply> {
  const report = await member.report(options)
  return {
    peer: withReport(presumedReply(self, true).peer, report),
    stalled: report.stalled,
    settings: report.settings,
    undecided: report.undecided,
    isScrubbed: report.isScrubbed === true,
    isRefusing: false
  }
}

function withReport(peer: ReportedPeer, report: PeerReport): ReportedPeer {
  const {
    ipfsAgent = '',
    repoStat,
    problems = {},
    bucketFault,
    gcBlockedBy = '',
    historyFaults,
    openApis,
    stalled: _stalled,
    settings: _settings,
    undecided: _undecided,
    failedRepairs: _failedRepairs,
    isScrubbed: _isScrubbed,
    deadlines,
    ...facts
  } = report
  return {
    ...peer,
    ...facts,
    ...repoStat,
    ipfsAgent,
    problems,
    ...(BUCKET_FAULTS.has(bucketFault) && { bucketFault }),
    ...(tryParseCid(gcBlockedBy) !== undefined && { gcBlockedBy }),
    ...(historyFaults && { historyFaults: HISTORY_FAULTS.filter((name) => historyFaults.includes(name)) }),
    ...(deadlines && { deadlines: deadlines.slice(0, MAX_DEADLINES) }),
    ...(openApis && { openApis: API_NAMES.filter((name) => openApis.includes(name)) })
  }
}

/** Caps the heights of untrusted members, since the highest one decides which members lack changes. */
export function withTrustedHeights(
  replies: readonly MemberReply[],
  isTrusted: (peer: PeerId) => boolean
): MemberReply[] {
  const highest = Math.max(0, ...replies.map(({ peer }) => (isTrusted(peer.id) ? (peer.height ?? 0) : 0)))
  return replies.map((reply) =>
    (reply.peer.height ?? 0) > highest ? { ...reply, peer: { ...reply.peer, height: highest } } : reply
  )
}

/**
 * Adds the problem `consensus` to running members that the leader reports as stalled. Go peers report none themselves.
 */
export function withStalled(replies: readonly MemberReply[]): MemberReply[] {
  const stalled = new Set(replies.flatMap((reply) => reply.stalled ?? []))
  return replies.map((reply) => {
    const { peer } = reply
    if (peer.state !== 'up' || !stalled.has(peer.id)) return reply
    return { ...reply, peer: { ...peer, problems: { consensus: Time.ZERO, ...peer.problems } } }
  })
}

/** Adds the problem `api` to a Go peer, whose APIs bypass the roles and quotas of users. */
export function flagGoApis(peer: PeerOverview): PeerOverview {
  return isGoPeer(peer) ? { ...peer, problems: { ...peer.problems, api: Time.ZERO } } : peer
}

/**
 * Adds to each peer the members that it should trust but does not.
 *
 * No peer has to trust a follower, but Go followers look like other members. So a peer counts as a writer if another
 * member trusts it, or if it is known not to be a follower.
 */
export function withDistrust(
  replies: readonly MemberReply[],
  { peerId, isKnownWriter }: { peerId: PeerId; isKnownWriter: (peer: PeerId) => boolean }
): ReportedPeer[] {
  const isTrusted = (id: PeerId): boolean =>
    replies.some(({ peer, distrusts }) => peer.id !== id && distrusts?.includes(id) === false)
  const isWriter = (id: PeerId): boolean => isKnownWriter(id) || isTrusted(id)
  return replies.map(({ peer, distrusts = [], isRefusing }) => {
    const all = new Set([...distrusts, ...(isRefusing ? [peerId] : [])])
    return { ...peer, distrusts: [...all].filter(isWriter) }
  })
}
