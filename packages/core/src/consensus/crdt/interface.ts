import type { PeerId } from '@ipfs-cluster/api'
import type { Datastore } from '@ipfs-cluster/datastore'
import type { Broadcaster, DeltaSource } from '@ipfs-cluster/merkle-crdt'
import type { AbortOptions, ComponentLogger, Metrics } from '@ipfs-cluster/runtime'
import type { ConsensusHooks } from '../interface.ts'
import type { BatchingOptions } from './batcher.ts'

/** Members of the cluster as this peer sees them: peers with a live metric of the given name. */
export interface Members {
  members(metric: string, options?: AbortOptions): Promise<readonly PeerId[]> | readonly PeerId[]
}

/** Options of the CRDT consensus, named as in `service.json`. */
export interface CrdtInit {
  /**
   * Peers that may change the pinset of this peer. `*` trusts every peer that has the cluster secret. This peer always
   * trusts itself.
   *
   * @default []
   */
  trustedPeers?: readonly PeerId[]
  /**
   * Delays changes to make fewer and larger deltas. Off when absent or when a number is 0, which is the better choice:
   * changes that arrive during a write share a delta anyway.
   */
  batching?: BatchingOptions
  /**
   * Milliseconds between checks for missing blocks; 0 disables them.
   *
   * @default 3_600_000
   */
  repairInterval?: number
  /**
   * Milliseconds between rebroadcasts of heads that no peer has announced meanwhile. A shorter interval brings new Go
   * peers up to date sooner.
   *
   * @default 60_000
   */
  rebroadcastInterval?: number
  /**
   * Milliseconds for which old changes are kept; `Infinity` keeps all of them, so that Go peers can join.
   *
   * @default Infinity
   */
  history?: number
  /**
   * Peers with a live metric of this name are members of the cluster.
   *
   * @default 'ping'
   */
  peersetMetric?: string
  /**
   * Set for a peer that never changes the pinset because no other peer would accept it.
   *
   * @default false
   */
  followerMode?: boolean
  /**
   * Prefix of the keys in the datastore.
   *
   * @default '/c'
   */
  datastoreNamespace?: string
  /**
   * Set for a replica that has lost its pinset: the cause and the fix. The replica is not ready, logs this
   * text and refuses changes until it has merged all changes of another replica.
   */
  awaitPinset?: string | undefined
}

/** Components that the CRDT consensus uses. */
export interface CrdtComponents {
  /** ID of this peer. */
  peerId: PeerId
  /** Must be open while the consensus runs. */
  datastore: Datastore
  hooks: ConsensusHooks
  logger: ComponentLogger
  metrics?: Metrics | undefined
  /** Lists the members. If absent, this peer is the only member. */
  members?: Members
  /**
   * True if a peer is online or expected to return, so that old changes are kept for it. If absent, every peer counts
   * as a member.
   */
  isMember?: (peer: PeerId) => boolean
  /** The topic named `crdtTopic`. If absent, changes are neither announced nor received. */
  broadcaster?: Broadcaster
  /** Fetches the blocks of other peers. If absent, those blocks are unavailable. */
  deltas?: DeltaSource
  /** Called if the history base is damaged, so that the datastore must be rebuilt. */
  onDamage?: (reason: string) => void
}
