import type { PeerId } from '@ipfs-cluster/api'
import type { Datastore, Write } from '@ipfs-cluster/datastore'
import type { AbortOptions, ComponentLogger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Element } from './blocks/delta.ts'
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
  /**
   * Replaces {@link onMerge} for changes that come from a base. Must not throw.
   *
   * @param entries - keys that gained or lost an addition, with their resulting values
   * @param isPartial - true if older additions of these keys can still be missing
   * @returns writes for the same batch
   */
  onJoin?(entries: readonly Element[], isPartial: boolean): readonly Write[]
  /**
   * Returns the value to publish for an entry from a damaged base. It replaces all earlier additions of its key.
   *
   * @default the current value
   */
  onRepublish?(value: Uint8Array): Uint8Array
  /** Called if the base is damaged and its blocks are deleted. Rebuild the store with `importStore`. Must not throw. */
  onDamage?(reason: string): void
  /** Called when a trusted replica announces its heads. Must not throw. */
  onHeads?(heads: readonly CID[]): void
}

/** Options of a change. */
export interface ChangeOptions extends AbortOptions {
  /**
   * If true, the call resolves only when the change is synced to disk. If false, the change survives a killed process,
   * but a power failure may lose it until the next synced change.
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
   * True if the peer may change the set of this replica. Heads that untrusted peers announce are ignored.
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
   * Milliseconds after which blocks are folded into the base and deleted. With a finite value, a replica that is new or
   * far behind joins the base of a trusted replica. With `Infinity`, the replica is an archive: it fetches and keeps all
   * blocks, which Go replicas need.
   *
   * @default Infinity
   */
  history?: number
  /**
   * Set if other replicas do not depend on this one. It then deletes old blocks even if no archive stores them.
   *
   * @default false
   */
  isFollower?: boolean
  /**
   * True if a peer is expected to return after it disconnects. While a Go replica or an archive is connected or a member,
   * blocks are deleted only if an archive stores them.
   *
   * @default every peer
   */
  isMember?(peer: PeerId): boolean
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
  /** If absent, heads are neither announced nor received by broadcast. */
  broadcaster?: Broadcaster
  /** If absent, blocks of other peers are unavailable. */
  deltas?: DeltaSource
  /** If absent, the entries are only counted. */
  index?: SetIndex
  hooks?: SetHooks
}
