import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { QueueOptions, WorkAttempt, WorkQueue, WorkResult } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Store } from '../../consensus/index.ts'
import type { PinView } from '../../state/index.ts'

/**
 * Background work that brings one key at a time to the state that the replicated stores call for. A controller has no
 * timer, queue or retry set of its own, and keeps in memory only what a resync can rebuild. Times are in milliseconds.
 *
 * @example
 * runtime.add({
 *   name: 'unnamed',
 *   pins: { filter: () => (view) => view.type === 'pin', select: (pin) => pin.name === '' },
 *   async reconcile(key, { signal, coordinates }) {
 *     const cid = pinKeyToCid(key)
 *     if (!coordinates(cid)) return
 *     await writer.update(cid, 'edit', (pin) => pin && { ...pin, name: pin.name || 'unnamed' }, { signal })
 *   }
 * })
 */
export interface Controller extends QueueOptions {
  /** Set if the controller changes only this peer. Followers run only such controllers. @default false */
  readonly isLocal?: boolean
  /** Stores that must be up to date. The controller is paused otherwise. @default none */
  readonly needs?: readonly Store[]
  /**
   * Time that each peer leaves to the peer ranked before it, see {@link Attempt.coordinates}.
   *
   * @default only the coordinator acts
   */
  readonly takeoverAfter?: number
  /** Queues the keys of pins when they change, and at each resync. */
  readonly pins?: PinSource
  /** Queues keys on other events. Called at the start. @returns a function that unsubscribes */
  watch?(queue: Queue): () => void
  /** Lists keys at each resync, after the scan for `pins`. Keys that are queued already keep their time. */
  keys?(resync: Resync): AsyncIterable<string> | Iterable<string>
  /** Time between two resyncs. @default `state_sync_interval`, together with the other controllers */
  readonly resyncInterval?: number
  /**
   * Must read the current state, because the key can be outdated or queued needlessly. Never runs twice at once for a
   * key. An error is reported, and the key is retried with backoff.
   */
  reconcile(key: string, attempt: Attempt): Promise<WorkResult>
}

export interface PinSource {
  /**
   * Returns a test that spares a scan from decoding settled pins. It can cache results, because each scan gets a new
   * one.
   */
  filter(): (view: PinView) => boolean
  /** @returns true to queue the pin, or the time until it is due */
  select(pin: Pin): boolean | number
  /** Time from a change of a pin until it is due, because changes often come in groups. @default 0 */
  readonly debounce?: number
}

/** One call of {@link Controller.reconcile}. */
export interface Attempt extends WorkAttempt {
  /**
   * True if this peer should act: it is the coordinator, or the peers before it have each had `takeoverAfter`.
   *
   * @param preferred - see `Coordination.rank`
   */
  readonly coordinates: (cid: CID, preferred?: readonly PeerId[] | null) => boolean
}

/** One call of {@link Controller.keys}. */
export interface Resync {
  readonly signal: AbortSignal
  /** Joins the shared scan of the pinset. Call it before any other `await`, or it needs a scan of its own. */
  readonly scan: (visit: (views: readonly PinView[]) => void | Promise<void>) => Promise<void>
}

/** The queue of a controller. */
export type Queue = Pick<WorkQueue, 'add' | 'resync' | 'size' | 'failing' | 'failures'>
