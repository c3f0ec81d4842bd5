import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { Datastore } from '@ipfs-cluster/datastore'
import type { AbortOptions, ComponentLogger, Metrics } from '@ipfs-cluster/runtime'
import type { ConsensusHooks } from '../interface.ts'
import type { ChangeResult, ForwardedChange } from './forwarded-change.ts'
import type { AskMembers, RaftNetwork } from '@ipfs-cluster/raft'

/** Options of the Raft consensus, named as in `service.json`. Times are in milliseconds. */
export interface RaftInit {
  /** Directory of log, vote and snapshots, in the format of Go peers. The datastore only caches the pinset. */
  dataFolder: string
  /** The other members after an import: the peers in the peerstore file. If absent or empty, `initPeerset` applies. */
  importPeerset?: readonly PeerId[]
  /** The initial members of a new cluster besides this peer. All members must be configured with the same set. */
  initPeerset?: readonly PeerId[]
  /**
   * Set for a peer that joins an existing cluster: it waits to be added, and deletes its data unless it is already in a
   * cluster with one of `bootstrapPeers`.
   *
   * @default false
   */
  isStaging?: boolean
  /**
   * Set for a peer that never creates a cluster: unless it is a member, it waits to be added.
   *
   * @default false
   */
  join?: boolean
  /**
   * Set if the directory is empty or older than at the last run. The peer then founds no cluster, and its vote does not
   * count until it has caught up with a leader.
   *
   * @default false
   */
  hasLostData?: boolean | undefined
  /**
   * Peers that add this peer. If only their addresses are known, the list is empty, and any cluster of several peers
   * counts.
   */
  bootstrapPeers?: readonly PeerId[]
  /**
   * Time that a change waits for a leader.
   *
   * @default 15_000
   */
  waitForLeaderTimeout?: number
  /**
   * Time for a request to another peer.
   *
   * @default 10_000
   */
  networkTimeout?: number
  /**
   * Number of retries of a failed change.
   *
   * @default 1
   */
  commitRetries?: number
  /**
   * Delay before a retry.
   *
   * @default 200
   */
  commitRetryDelay?: number
  /**
   * Number of backups of the directory that cleanups keep.
   *
   * @default 6
   */
  backupsRotate?: number
  /**
   * Time without contact to the leader that triggers an election. Higher values tolerate slower networks and delay the
   * recovery from a lost leader.
   *
   * @default 1000
   */
  heartbeatTimeout?: number
  /**
   * Maximum duration of an election.
   *
   * @default 1000
   */
  electionTimeout?: number
  /**
   * Log entries in one message.
   *
   * @default 64
   */
  maxAppendEntries?: number
  /**
   * Log entries that are kept after a snapshot, for peers that are behind.
   *
   * @default 10_240
   */
  trailingLogs?: number
  /**
   * Log entries that trigger a compaction.
   *
   * @default 8192
   */
  snapshotThreshold?: number
  /**
   * Time without contact to a majority after which a leader steps down.
   *
   * @default 500
   */
  leaderLeaseTimeout?: number
}

/** Calls that only the leader can serve. */
export interface LeaderCalls {
  logPin(leader: PeerId, pin: Pin, options: AbortOptions): Promise<void>
  logUnpin(leader: PeerId, pin: Pin, options: AbortOptions): Promise<void>
  /**
   * Asks the leader to make a change if its condition is met.
   *
   * @returns undefined if the leader does not support this method, like a Go peer
   */
  change(leader: PeerId, change: ForwardedChange, options: AbortOptions): Promise<ChangeResult | undefined>
  addPeer(leader: PeerId, peer: PeerId, options: AbortOptions): Promise<void>
  removePeer(leader: PeerId, peer: PeerId, options: AbortOptions): Promise<void>
}

/** Components that the Raft consensus uses. */
export interface RaftComponents {
  /** ID of this peer. */
  peerId: PeerId
  /** Must be open while the consensus runs. */
  datastore: Datastore
  hooks: ConsensusHooks
  logger: ComponentLogger
  metrics?: Metrics | undefined
  /** If absent, this peer is the only member. */
  network?: RaftNetwork
  /** If absent, changes can only be made on the leader. */
  leaderCalls?: LeaderCalls
  /** Returns the peers that the configuration or the peerstore lists. If absent, no peers are known. */
  knownPeers?: () => Promise<readonly PeerId[]>
  /** Asks another peer for its members. If absent, this peer detects its removal only from the log. */
  askMembers?: AskMembers
  /**
   * Resolves when a peer responds to calls. A starting Go peer takes part in Raft before that, and applies entries by
   * calls to itself, so it gets no entries until then. If absent, entries are sent at once.
   */
  ping?: (peer: PeerId, options: AbortOptions) => Promise<void>
}
