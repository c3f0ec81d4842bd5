/**
 * The one rule for the role, trust, scheduling state and liveness of a peer, without I/O
 * (docs/dev/decisions/0078-peer-table.md). A peer declares its role and its features, but a declaration never grants
 * trust.
 */
import type { Multiaddr, PeerId, SchedulingKind, Time } from '@ipfs-cluster/api'
import type { Declaration, PeerRole } from './metrics.ts'

/** See `PeerOverview.trust`. */
export type PeerTrust = 'trusted' | 'follower' | 'untrusted' | 'revoked'

/**
 * The liveness of a peer:
 * - `up`: the peer has a valid ping, or was just reached;
 * - `skewed`: the peer sends pings, but clock skew invalidates them;
 * - `unknown`: this peer has just started, so the ping may be in transit;
 * - `down`: the peer is expected to return;
 * - `gone`: the peer was removed or forgotten, or was never a member.
 */
export type Liveness = 'up' | 'skewed' | 'unknown' | 'down' | 'gone'

/** This peer's observations of a peer. */
export interface Evidence {
  /** The declaration in the peer's valid ping; `reached` if the peer counts as up without a ping. */
  readonly ping: Declaration | 'reached' | undefined
  /** The declaration in the peer's last valid ping. */
  readonly stored: Declaration | undefined
  /** `ended` means that the peer was removed after its last ping, or has been down for too long. */
  readonly membership: 'none' | 'remembered' | 'ended'
  /** Undefined with CRDT consensus. */
  readonly isRaftMember: boolean | undefined
  /** The decision of the operators. A `listed` peer is trusted once it has joined Raft, or has shown its epoch. */
  readonly grant: 'trusted' | 'listed' | 'follower' | 'none' | 'revoked'
  readonly scheduling: SchedulingKind
  readonly hasClockSkew: boolean
  /** False until all peers that are up can have sent a ping. */
  readonly isSettled: boolean
}

/** The state of a peer. */
export interface PeerStatus {
  readonly role: PeerRole
  /** Empty unless the peer is trusted. */
  readonly features: readonly string[]
  readonly trust: PeerTrust
  /** `drain` for a revoked peer, whose pins have to move. */
  readonly scheduling: SchedulingKind
  readonly liveness: Liveness
  /**
   * The peer's part in the majority of the removal gate: `none`, a vote by an `exchange` of heads, or a `presumed`
   * vote. A Go peer does not support that exchange, but its valid ping shows that its clock is not behind.
   */
  readonly vote: 'none' | 'exchange' | 'presumed'
}

/** A row of the peer table. */
export interface PeerRow extends PeerStatus {
  readonly id: PeerId
  /** The last known name; empty if there is none. */
  readonly peername: string
  /** Time of the peer's last ping; zero if there was none. */
  readonly lastSeen: Time
  /** ID of the peer's IPFS node; absent unless the peer is up. */
  readonly ipfsId?: string
  /** Addresses of the peer's IPFS node; empty unless the peer is up. */
  readonly ipfsAddresses: readonly Multiaddr[]
}

export function derivePeer(evidence: Evidence): PeerStatus {
  const { ping, stored, grant, isRaftMember } = evidence
  const declared = typeof ping === 'object' ? ping : undefined
  const { role = 'unknown', features = [] } = declared ?? stored ?? {}
  const liveness = livenessOf(evidence)
  const trust = trustOf(evidence, role, liveness)
  const isVoter = trust === 'trusted' && (isRaftMember ?? liveness !== 'gone')
  const vote = declared?.role === 'go' ? 'presumed' : 'exchange'
  return {
    role,
    features: grant === 'trusted' ? features : [],
    trust,
    scheduling: grant === 'revoked' ? 'drain' : evidence.scheduling,
    liveness,
    vote: isVoter ? vote : 'none'
  }
}

function livenessOf({ ping, membership, isRaftMember, grant, hasClockSkew, isSettled }: Evidence): Liveness {
  if (grant === 'revoked') return 'gone'
  if (ping !== undefined) return 'up'
  if (membership === 'ended' && isRaftMember !== true) return 'gone'
  if (hasClockSkew && isRaftMember !== false) return 'skewed'
  if (membership === 'none' && isRaftMember !== true) return 'gone'
  // Raft may not have loaded its members yet, so the state is unknown until then.
  if (!isSettled) return 'unknown'
  return isRaftMember === false ? 'gone' : 'down'
}

function trustOf({ grant, isRaftMember }: Evidence, role: PeerRole, liveness: Liveness): PeerTrust {
  if (grant === 'trusted' || grant === 'listed') return role === 'follower' ? 'follower' : 'trusted'
  if (grant !== 'none') return grant
  // Nothing reveals whether an untrusted Go peer is meant to write, but a Raft cluster has no untrusted followers.
  return isRaftMember !== undefined || (role === 'writer' && liveness === 'up') ? 'untrusted' : 'follower'
}
