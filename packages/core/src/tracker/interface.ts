import type { Pin, PinDetail, PinInfo, StatusFilter, Time, TrackerStatus } from '@ipfs-cluster/api'
import type { Write } from '@ipfs-cluster/datastore'
import type { AbortOptions, Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { PinChange } from '../state/index.ts'
import type { Holdings } from './holdings.ts'
import type { MemberEntry } from './listing/status-entry.ts'

/** Number of pins with each status on this peer. */
export interface StatusCounts {
  /** Omits the statuses that no pin has. */
  statuses: Partial<Record<TrackerStatus, number>>
  /**
   * Time of the last comparison of the pinset with the IPFS node. The counts of active operations are current. The
   * counts of settled pins are from that time, adjusted for later changes. Zero until the node has been available.
   */
  comparedAt: Time
}

/** Number of pins and unpins that this peer has to do. */
export interface OperationTotals {
  /** Queued and running operations, including an estimate of the pins that wait in the pinset. */
  inProgress: number
  /** Failed operations that wait for a retry, and pins whose CID the IPFS node refuses. */
  failed: number
  /** Pins that are allocated to other peers, and kept until those peers have confirmed their replicas. */
  retained: number
}

export interface RecoverAllOptions extends AbortOptions {
  /** Set if no user requested the recover. Failed operations then wait for their scheduled retry. */
  isAutomatic?: boolean
}

export interface ListPinsOptions extends AbortOptions {
  /** Returns only the statuses of active operations, without details that would have to be read from the pinset. */
  brief?: boolean
  /**
   * Limits the listing to these sorted pin keys. Keys that are not in the pinset are omitted. Pass at most a few
   * thousand keys.
   *
   * @default all pins
   */
  keys?: readonly string[] | undefined
  /**
   * Set if the IPFS node does not respond and the filter selects only operations. The node is then not queried for
   * missing pins, which count as queued after the start.
   *
   * @default false
   */
  withoutIpfs?: boolean
}

/** Selects which of the pins that are allocated to every peer a volunteer stores. The other pins are `remote`. */
export interface PinShare {
  /** True while pins that have entered the share are being requested. */
  readonly isGrowing: boolean
  /** Returns the reason why a CID is outside the share, or undefined if it is in the share. */
  exclusion(cid: string): string | undefined
  /**
   * Releases content that the cluster has never relied on, without a confirmation by other peers.
   *
   * @returns false if the content needs a safe release
   */
  release(cid: CID, options: AbortOptions): Promise<boolean>
}

/** Reconciles the IPFS node of this peer with the pinset, and reports the status of each pin. */
export interface PinTracker extends Startable {
  /**
   * Returns writes for the batch that stores these changes of the pinset. They ensure that unpins are carried out even
   * if the process ends before {@link track} or {@link untrack} is called.
   */
  outbox(changes: readonly PinChange[]): readonly Write[]
  /**
   * Handles a pin that was added or changed. Pins the content if it is allocated to this peer. Otherwise, releases it
   * here once the allocated peers have confirmed their replicas.
   *
   * @param mayBeHeld - set if the IPFS node may have pinned the content already, because it was added here
   */
  track(pin: Pin, mayBeHeld?: boolean): void
  /** Handles a pin that was removed: unpins its content. */
  untrack(cid: CID): void
  /** Status of a CID on this peer, with `detail` while it has an operation. */
  status(cid: CID, options?: AbortOptions): Promise<PinInfo>
  /** Streams the status of every matching CID. */
  statusAll(filter: StatusFilter, options?: AbortOptions): AsyncIterable<PinInfo>
  /** Like {@link statusAll}, sorted by the keys of the pinset, in batches, and without decoding settled pins. */
  list(filter: StatusFilter, options?: ListPinsOptions): AsyncIterable<readonly MemberEntry[]>
  /** Explains the status of a CID: queue position, progress, failure, next retry. */
  explain(cid: CID, options?: AbortOptions): Promise<PinDetail>
  /** Counts the pins by status. The first call compares the pinset with the IPFS node; later calls are fast. */
  counts(options?: AbortOptions): Promise<StatusCounts>
  /** Like {@link counts}, as of the last comparison. Always fast. */
  lastCounts(): Promise<StatusCounts>
  /** Counts the unfinished operations. Always fast, unlike {@link counts}. */
  operationTotals(): OperationTotals
  /**
   * True if a removed pin was allocated to this peer, and is not in {@link Holdings.unfetched}. Call it before
   * `untrack`. If the method is absent, no pin counts as completed.
   */
  hasCompleted?(removal: PinChange): boolean
  /** Keys of the failed pins that are in {@link Holdings.unfetched}. If the method is absent, there are none. */
  failedFirstFetches?(): string[]
  /**
   * Returns the differences between the pins that are allocated to this peer and the pins of its IPFS node. Audits some
   * pins first.
   *
   * @param options - `isNodeNew`: the IPFS node was unavailable since the last call, so it may have lost its repository
   * @throws ClusterError if the IPFS node fails
   */
  holdings(options?: AbortOptions & { isNodeNew?: boolean }): Promise<Holdings>
  /**
   * Checks that garbage collection would keep the content of all pins. If it would not, queues the pins that the IPFS
   * node lacks.
   *
   * @throws ClusterError `ERR_BUSY` if garbage collection would delete wanted content, or the error of the IPFS node
   */
  checkCollectable(options?: AbortOptions): Promise<void>
  /**
   * Unpins retained content without a confirmation by other peers. That content may be the last replica.
   *
   * @param cid - undefined for all retained content
   * @returns number of pins that are being released
   */
  release(cid: CID | undefined): number
  /** Retries a failed operation, and returns the new status. */
  recover(cid: CID, options?: AbortOptions): Promise<PinInfo>
  /** Retries all failed operations, and yields those that were queued. */
  recoverAll(options?: RecoverAllOptions): AsyncIterable<PinInfo>
  /** Number of queued pins. */
  queueSize(): number
  /** Time since which the oldest queued pin has been waiting; undefined if none is queued. */
  queuedSince(): Time | undefined
}
