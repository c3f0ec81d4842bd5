import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { Write } from '@ipfs-cluster/datastore'
import type { ChangeOptions, HistoryStatus, SyncProgress } from '@ipfs-cluster/merkle-crdt'
import type { Outage } from '@ipfs-cluster/raft'
import type { AbortOptions, Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { PinChange } from '../state/index.ts'
import type { PinState } from '../state/interface.ts'

export type { ChangeOptions, SyncProgress } from '@ipfs-cluster/merkle-crdt'

/**
 * Replicates the pinset between the peers of a cluster. Each change is applied to the state of every peer, which then
 * calls its {@link ConsensusHooks}.
 */
export interface Consensus extends Startable {
  /** This peer's copy of the pinset. Usable once started. */
  readonly state: PinState

  /** Resolves when the state can be relied upon: for CRDT at once, for Raft once the log is applied. */
  ready(options?: AbortOptions): Promise<void>

  /**
   * Resolves when the changes that other peers announced first are merged, as far as they are available. Resolves soon
   * if there is no other peer. Absent where {@link ready} already waits for those changes.
   */
  caughtUp?(options?: AbortOptions): Promise<void>

  /** See `MerkleCrdt.hasOnlyOwnChanges`. If absent, that is unknown. */
  readonly hasOnlyOwnChanges?: boolean

  /** Ends the wait of {@link caughtUp} for a first announcement, because there is no other peer. */
  expectNoHeads?(): void

  /**
   * Adds or replaces a pin. Resolves when the change is stored durably on this peer; it is then never lost, and reaches
   * the other peers eventually. Only the CRDT without batching acknowledges earlier if `sync` is off.
   */
  logPin(pin: Pin, options?: PutOptions): Promise<void>

  /**
   * Replaces a pin if it has not changed since it was read (compare and swap). Same guarantee as {@link logPin}. A
   * change of the name, metadata or expiry is merged with concurrent changes of the placement by other peers, and a
   * concurrent unpin wins over it.
   *
   * @param before - the pin as read from the state; undefined if there was none, or none that could be decoded
   * @returns false if the pin has changed since; nothing is done then
   */
  swapPin(before: Pin | undefined, pin: Pin, options?: SwapOptions): Promise<boolean>

  /**
   * Removes a pin. Same guarantee as {@link logPin}. Removing an absent pin is not an error.
   *
   * @returns false if `ifUnchanged` is set, and the pin has changed or is absent
   */
  logUnpin(pin: Pin, options?: UnpinOptions): Promise<boolean>

  /**
   * Returns the versions of a pin that no unpin has revoked, latest first, including those that lost to a concurrent
   * change. Absent where all changes are ordered.
   */
  versions?(cid: CID): Promise<PinVersion[]>

  /**
   * Merges the concurrent changes that have arrived. Until then, a pin can lack one of them for some seconds. Absent
   * where all changes are ordered.
   *
   * @returns false if some conflicts have to wait for missing changes
   */
  resolveConflicts?(): Promise<boolean>

  /** Members of the cluster, this peer included, in a stable order. */
  peers(options?: AbortOptions): Promise<PeerId[]>

  /**
   * True if that peer may change our pinset and call our trusted RPC methods. May change at any time: do not cache it.
   */
  isTrusted(peer: PeerId): boolean

  /**
   * True if an operator has revoked that peer, so that distrusting it is not a mistake. If absent, no peer is revoked.
   */
  isRevoked?(peer: PeerId): boolean

  /** Replaces the trusted and revoked peers, at any time. Absent where trust cannot be changed. */
  setTrust?(trust: Trust): void

  /** Synchronization with the other peers; absent where a peer is never behind. */
  readonly progress?: SyncProgress
  /** True while the changes of other peers cannot be stored, for example on a full disk. Absent with Raft. */
  readonly cannotMerge?: boolean

  /**
   * True while changes are missing because of damage that was found at the start. Absent where the log of a majority
   * contains all changes.
   */
  hasLoss?(): Promise<boolean>

  /**
   * Height of the last heads that each trusted peer announced since the start; absent where peers announce none. Each
   * height is a lower bound: a peer may since have merged the changes of others without announcing them.
   */
  announcedHeights?(options?: AbortOptions): Promise<ReadonlyMap<PeerId, number>>

  /** The latest changes of the pinset on this peer; absent where the pinset is not a CRDT. */
  readonly heads?: readonly CID[]

  /**
   * Merges the `heads` of another peer, if it is trusted. Absent where the pinset is not a CRDT.
   *
   * @param timeout - milliseconds to wait for the merge, which continues afterwards
   * @returns true if the heads are merged
   */
  syncFrom?(heads: readonly CID[], from: PeerId, timeout: number): Promise<boolean>

  /** State of history compaction; absent where the pinset is not a CRDT. */
  historyStatus?(): Promise<HistoryStatus>

  /** The peer that orders the log and runs the cluster-wide tasks; absent where there is no leader. */
  readonly leader?: PeerId | undefined

  /**
   * Set while nothing can be changed because there has been no leader for longer than an election takes. Reads may then
   * be older than elsewhere.
   */
  readonly outage?: Outage | undefined

  /** Why this peer must not serve requests, with the next step: it has halted, or stores the log of another cluster. */
  readonly fault?: string | undefined

  /** Members that do not replicate the log, and so add nothing to the quorum. Only a leader reports other peers. */
  readonly stalled?: readonly PeerId[]

  /** Number of members that must be online for a change; absent where each peer can change the pinset alone. */
  readonly quorum?: number

  /**
   * Stops retrying the changes that no peer stores, {@link SyncProgress.unavailable}. A change that a peer announces
   * later is still merged. Absent where a peer is never behind.
   */
  giveUpUnavailable?(): Promise<void>

  /** @throws ClusterError when the consensus has no such operation */
  addPeer(peer: PeerId, options?: AbortOptions): Promise<void>
  removePeer(peer: PeerId, options?: AbortOptions): Promise<void>

  /**
   * True if the cluster has removed this peer permanently, so that it no longer needs the pinset. Absent where peers
   * cannot be removed.
   */
  isRemoved?(options?: AbortOptions): Promise<boolean>

  /** Deletes the consensus data of this peer from disk. Call only while stopped or stopping. */
  clean(): Promise<void>
}

/** The peers that an operator trusts. A peer always trusts itself. */
export interface Trust {
  /** Peers that may change the pinset; `*` stands for all with the secret. Raft trusts its members instead. */
  readonly trusted: readonly PeerId[]
  /** Peers that are not trusted, even if they are listed or members. */
  readonly revoked: readonly PeerId[]
  /** If set, no other peer is trusted, even if it is listed or a member. */
  readonly only?: readonly PeerId[] | undefined
  /** Set if Raft admits only the peers in `trusted`. @default false */
  readonly requiresInvitation?: boolean
}

export interface PutOptions extends ChangeOptions {
  /**
   * Set if the CID is pinned already. If the pin keeps its placement, a concurrent change of the placement is kept.
   *
   * @default false
   */
  isRepin?: boolean
}

/**
 * Why a pin is changed. With CRDT, that decides how the change merges with concurrent ones:
 *
 * - `keep`: a client asks to keep the pin, so it survives a concurrent unpin like a new one;
 * - `edit`: any other change that must outrank an automatic one. A concurrent unpin wins;
 * - `placement`: an automatic change of the allocations or the policy. Concurrent unpins and edits win.
 */
export type Cause = 'keep' | 'edit' | 'placement'

export interface SwapOptions extends ChangeOptions {
  /** @default 'edit' */
  cause?: Cause
}

/** A version of a pin that no unpin has revoked. */
export interface PinVersion {
  readonly pin: Pin
  /** True for a new pin, and for a change with the cause `keep`. */
  readonly survivesUnpin: boolean
}

export interface UnpinOptions extends ChangeOptions {
  /**
   * Removes the pin only if it has not changed since it was read (compare and swap).
   *
   * @default false
   */
  ifUnchanged?: boolean
}

/** Notifications of the consensus about its state, in the order of the changes. Must not throw. */
export interface ConsensusHooks {
  onPut(pin: Pin): void
  onDelete(cid: CID): void
  /** The consensus cannot continue before the peer is restarted. */
  onHalt?(reason: string): void
  /** Returns the name of a peer for errors. @default the peer ID */
  readonly label?: (peer: PeerId) => string
  /**
   * Transactional outbox: writes that reach the disk in the same batch as the changes, so that the work they cause on
   * this peer survives a restart. Called before the batch is written, and so before the other hooks.
   */
  outbox?(changes: readonly PinChange[]): readonly Write[]
}
