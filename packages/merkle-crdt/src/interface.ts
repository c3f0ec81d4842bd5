import type { PeerId } from '@ipfs-cluster/api'
import type { Datastore } from '@ipfs-cluster/datastore'
import type { AbortOptions, ComponentLogger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { LogTexts } from './log-texts.ts'
import type { ReplicaInit } from './set/replica.ts'
import type { SetIndex } from './set/set-index.ts'
import type { Effect } from './set/transaction.ts'
import type { Broadcaster, DeltaSource } from './sync/interface.ts'

/** Functions that a replica calls. */
export interface SetHooks {
  /**
   * Called after each commit with the keys whose value changed, several times if there are many, before the changes
   * are acknowledged; not while the whole set is replaced or imported. Must not throw.
   */
  onCommit?(effects: readonly Effect[]): void
  /** See {@link ReplicaInit.onMerge}. */
  onMerge?: NonNullable<ReplicaInit['onMerge']>
  /** Called when a trusted replica announces its heads. Must not throw. */
  onHeads?(heads: readonly CID[]): void
}

/** Options of a change. */
export interface ChangeOptions extends AbortOptions {
  /**
   * Resolve only when the change is synced to disk. Otherwise it survives a killed process, but a power failure may lose
   * it until the next synced change.
   *
   * @default true
   */
  sync?: boolean
}

/** Options of a replica. */
export interface MerkleCrdtInit {
  /**
   * Prefix of the keys in the datastore.
   *
   * @default '/c'
   */
  namespace?: string
  /**
   * True if the peer may change the set of this replica. Heads that others announce are ignored.
   *
   * @default every peer
   */
  isTrusted?(peer: PeerId): boolean
  /**
   * Milliseconds between rebroadcasts of heads that no replica has announced meanwhile. A shorter interval brings new Go
   * peers up to date sooner.
   *
   * @default 60_000
   */
  rebroadcastInterval?: number
  /**
   * Milliseconds between checks for missing and damaged blocks; 0 disables them.
   *
   * @default 3_600_000
   */
  repairInterval?: number
  /**
   * Use the high-water mark of the datastore to detect lost changes. Only one set in a datastore can do so.
   *
   * @default true
   */
  detectsLoss?: boolean
  /** Parts of log lines that depend on the program. */
  texts?: Partial<LogTexts>
}

/** Components that a replica uses. */
export interface MerkleCrdtComponents {
  /** Must be open while the replica runs. */
  datastore: Datastore
  logger: ComponentLogger
  /** Absent: heads are neither announced nor received by broadcast. */
  broadcaster?: Broadcaster
  /** Absent: blocks of other peers are unavailable. */
  deltas?: DeltaSource
  /** Absent: the entries are only counted. */
  index?: SetIndex
  hooks?: SetHooks
}
