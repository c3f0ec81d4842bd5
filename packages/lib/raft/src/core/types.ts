/** ID of a server; in a cluster the text form of its peer ID. */
export type ServerId = string

/** Types of log entries, as they are on the wire and on disk. */
export const EntryType = { command: 0, noop: 1, barrier: 4, configuration: 5 } as const

/** An entry of the replicated log. Immutable. */
export interface Entry {
  readonly index: number
  readonly term: number
  /** One of {@link EntryType}; other types are replicated and ignored. */
  readonly type: number
  readonly data: Uint8Array
  /** The decoded `data` of a configuration entry. */
  readonly configuration?: Configuration
  /** Unix nanoseconds at which the leader appended the entry, if it reported that. */
  readonly appendedAt?: bigint
}

/** Position of an entry. Both are 0 for an empty log. */
export interface Position {
  readonly index: number
  readonly term: number
}

/** Members of the cluster. Only voters count for elections and commits. */
export interface Configuration {
  readonly voters: readonly ServerId[]
  /** Servers that receive the log without a vote. */
  readonly learners: readonly ServerId[]
}

/** Persistent state besides the log: without it a server could vote twice in a term. */
export interface Ballot {
  readonly term: number
  readonly vote: ServerId | undefined
  /**
   * Set while a server that started with an empty disk has not caught up. It may have acknowledged entries that it has
   * lost, so its vote proves nothing about the log of a candidate.
   */
  readonly isNew?: true
  /** ID of the cluster that the log belongs to; absent while unknown (docs/dev/decisions/0023-raft-membership.md). */
  readonly cluster?: string
}

/** The position of a snapshot, which includes all entries up to `last`. */
export interface SnapshotPosition {
  readonly last: Position
  readonly configuration: Configuration
  readonly configurationIndex: number
}

export interface AppendEntries {
  readonly type: 'append'
  readonly term: number
  /** Position before the first entry; both 0 in a heartbeat, which carries no information about the log. */
  readonly previous: Position
  readonly entries: readonly Entry[]
  readonly commit: number
}

export interface RequestVote {
  readonly type: 'vote'
  readonly term: number
  readonly last: Position
  /** Set if the leader requested this election, so that voters ignore that there is a leader. */
  readonly isTransfer: boolean
}

/** Checks whether an election could be won, without starting one. */
export interface RequestPreVote {
  readonly type: 'preVote'
  /** Term of the election that would follow. */
  readonly term: number
  readonly last: Position
}

/** Announces a snapshot, whose bytes follow the request. */
export interface InstallSnapshot {
  readonly type: 'snapshot'
  readonly term: number
  readonly snapshot: SnapshotPosition
}

/** Asks a server to start an election at once. */
export interface TimeoutNow {
  readonly type: 'timeoutNow'
}

export type Request = (AppendEntries | RequestVote | RequestPreVote | InstallSnapshot | TimeoutNow) & {
  /** {@link Ballot.cluster} of the sender; Go peers never send it. */
  readonly cluster?: string | undefined
}

export interface Response {
  readonly term: number
  readonly success: boolean
  /** Index of the server's last entry; only in responses to `append`. */
  readonly last?: number
  /** {@link Ballot.isNew} of the voter; only in responses to `vote` and `preVote`, and never from Go peers. */
  readonly isNew?: boolean
}

/** Identifies a pending request; chosen by the host. */
export type RequestId = number

export type RaftEvent =
  /** The {@link RaftCore.deadline} has passed. */
  | { readonly type: 'tick' }
  | { readonly type: 'request'; readonly from: ServerId; readonly id: RequestId; readonly request: Request }
  /** A request of a server that is not known to be a member. It changes nothing, but may show a diverged log. */
  | { readonly type: 'foreignRequest'; readonly from: ServerId; readonly id: RequestId; readonly request: Request }
  | { readonly type: 'response'; readonly from: ServerId; readonly request: Request; readonly response: Response }
  /** A request could not be sent, or got no response. */
  | { readonly type: 'failure'; readonly to: ServerId; readonly request: Request }
  /** The log is on disk up to this entry. */
  | { readonly type: 'persisted'; readonly last: Position }
  /** Appends commands. Refused by an effect unless this server is the leader. */
  | { readonly type: 'propose'; readonly commands: readonly Uint8Array[]; readonly at?: bigint }
  /** Starts or ends the replication to a server that is not a member yet. */
  | { readonly type: 'startCatchUp' | 'endCatchUp'; readonly server: ServerId }
  | { readonly type: 'addVoter'; readonly server: ServerId }
  | { readonly type: 'removeServer'; readonly server: ServerId }
  /** Transfers the leadership, by default to the server with the longest log. */
  | { readonly type: 'transfer'; readonly to?: ServerId }
  /** A snapshot of the state was saved, so the log can be compacted. */
  | { readonly type: 'snapshotSaved'; readonly snapshot: SnapshotPosition }
  /** An announced snapshot was received and is on disk; `snapshot` is undefined if that failed. */
  | { readonly type: 'snapshotReceived'; readonly id: RequestId; readonly snapshot: SnapshotPosition | undefined }

export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader'

/** Reason for refusing a proposal. */
export type Refusal = 'notLeader' | 'transferring' | 'changing' | 'lastVoter'

/**
 * Instructions for the host, to be executed in order. Before a `send` or `reply`, all preceding `saveBallot`, `append`
 * and `truncate` effects must be durable; a `replicate` need not wait, since a leader counts itself only after
 * `persisted`.
 */
export type Effect =
  | { readonly type: 'saveBallot'; readonly ballot: Ballot }
  /** Removes entries from this index on. */
  | { readonly type: 'truncate'; readonly from: number }
  | { readonly type: 'append'; readonly entries: readonly Entry[] }
  | { readonly type: 'send' | 'replicate'; readonly to: ServerId; readonly request: Request }
  | { readonly type: 'reply'; readonly id: RequestId; readonly response: Response }
  /** Do not respond to the request, as if this server were down. For `isSuperseded`, see `diverged`. */
  | { readonly type: 'ignore'; readonly id: RequestId; readonly isSuperseded: boolean }
  /** Receive the announced snapshot, then report `snapshotReceived`. */
  | { readonly type: 'receiveSnapshot'; readonly id: RequestId; readonly snapshot: SnapshotPosition }
  /** Send the latest snapshot, and report its response or failure as for any request. */
  | { readonly type: 'sendSnapshot'; readonly to: ServerId; readonly term: number }
  /** Replace the state by the received snapshot. */
  | { readonly type: 'restore'; readonly snapshot: SnapshotPosition }
  /** Remove entries up to this index from the disk, since the snapshot includes them. */
  | { readonly type: 'compact'; readonly to: number; readonly snapshot: SnapshotPosition }
  /**
   * A request was refused, because its sender has another cluster ID or other committed entries. `isSuperseded` is true
   * if this cluster was forced from the sender's cluster.
   */
  | { readonly type: 'diverged'; readonly from: ServerId; readonly isSuperseded: boolean }
  /** Apply committed entries to the state. */
  | { readonly type: 'apply'; readonly entries: readonly Entry[] }
  /**
   * Proposals were appended at these positions. They are lost if `apply` contains an entry of another term at the same
   * index.
   */
  | { readonly type: 'accepted'; readonly first: Position; readonly count: number }
  | { readonly type: 'refused'; readonly reason: Refusal }
  | { readonly type: 'roleChanged'; readonly role: Role; readonly leader: ServerId | undefined }
