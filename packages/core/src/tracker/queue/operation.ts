import type { Time, TrackerStatus } from '@ipfs-cluster/api'
import type { BurstDelayInit } from './burst-delay.ts'
import type { CidKey } from '../../state/cid-key.ts'

/**
 * Desired state of a CID. `remote` means that the CID is allocated to other peers, and is released here once those
 * peers have confirmed their replicas.
 */
export type OperationKind = 'pin' | 'unpin' | 'remote'

export type OperationPhase = 'queued' | 'running' | 'error'

/**
 * A change that the IPFS node has to make for one CID, from the request to its completion. Failed operations are kept.
 */
export interface Operation {
  readonly key: CidKey
  readonly kind: OperationKind
  readonly phase: OperationPhase
  /** Start of the current phase. */
  readonly since: Time
  /** Number of starts. Continuing after a preemption does not count. */
  readonly attempts: number
  readonly priority: boolean
  /** Timestamp of the pin in Unix seconds, which determines its priority. */
  readonly pinnedAt: number
  /** Last failure; kept during the next attempts. */
  readonly error: string
  /** Blocks that the IPFS node has fetched. */
  readonly blocks: number
  /** Time of the last block; zero if there was none. */
  readonly progressAt: Time
  /** Number of preemptions. */
  readonly preemptions: number
  /** Time of the next retry on the clock {@link StepContext.ms}; 0 unless the operation has failed. */
  readonly retryAt: number
  /** True during a scheduled retry of a pin, until a new block arrives. The pin is still reported as failed. */
  readonly isRetry: boolean
  /** True if the IPFS node may have pinned the CID before the request. */
  readonly mayBeHeld: boolean
  /** True for a pin whose blocks an upload has stored in the IPFS node, until a call finds that the node lacks them. */
  readonly isUploaded: boolean
  /**
   * For `remote`: time on the clock {@link StepContext.ms} since which the content is retained, because other peers
   * have not confirmed their replicas. {@link error} is the reason then. Undefined if it is not retained.
   */
  readonly retainedAt: number | undefined
}

/** Injected clock and random number. */
export interface StepContext {
  readonly time: Time
  /** Monotonic clock in milliseconds. */
  readonly ms: number
  /** A number from 0 to below 1. */
  readonly random: number
}

/** A request for an operation. */
export type OperationRequest = Pick<Operation, 'kind' | 'key' | 'pinnedAt'> &
  Partial<Pick<Operation, 'mayBeHeld' | 'isUploaded'>>

/** Inputs of the state machine. */
export type OperationEvent =
  /** Operations may start from now on. */
  | { readonly type: 'opened' }
  /** No operation may start any more. */
  | { readonly type: 'closed' }
  | ({ readonly type: 'requested' } & OperationRequest)
  /** An operation that failed in an earlier run of the peer. `retryIn` is in milliseconds. */
  | { readonly type: 'remembered'; readonly failure: Failure; readonly retryIn: number }
  /** The IPFS node has fetched this many blocks of the pin. */
  | { readonly type: 'progress'; readonly operation: Operation; readonly blocks: number }
  /** The IPFS node has stored the pin, which only waits for a flush to disk. */
  | { readonly type: 'flushing'; readonly operation: Operation }
  /**
   * The call of an operation has ended, successfully unless there is an error.
   * `isOutage`: the IPFS node was unavailable, so the operation did not cause the failure.
   * `isRetained`: the content must not be released yet, and the error is the reason.
   * `needsFetch`: the IPFS node lacks the content of an upload, so the pin continues in the queue of the fetches.
   */
  | {
      readonly type: 'settled'
      readonly operation: Operation
      readonly error?: string
      readonly isOutage?: boolean
      readonly isRetained?: boolean
      readonly needsFetch?: boolean
    }
  /** The IPFS node is available again, after a `probe`. */
  | { readonly type: 'answering' }
  /** The timer for `nextWake` has fired. */
  | { readonly type: 'woken' }

/** The result of a call. */
export type CallOutcome = Omit<Extract<OperationEvent, { type: 'settled' }>, 'type' | 'operation'>

/** Persistent part of a failed operation. */
export type Failure = Pick<Operation, 'key' | 'kind' | 'since' | 'attempts' | 'pinnedAt' | 'error'>

/** Outputs of the state machine. */
export type OperationEffect =
  /** Call the IPFS node, and report when the call has settled. */
  | { readonly type: 'start'; readonly operation: Operation }
  /** Abort the call, and report when it has settled. */
  | { readonly type: 'abort'; readonly operation: Operation }
  /** The queue is full: the operation failed without being started. */
  | { readonly type: 'refused'; readonly operation: Operation }
  /** The failed operation was dropped from memory, because too many have failed since. */
  | { readonly type: 'forgotten'; readonly operation: Operation }
  /** The IPFS node is unavailable: after the delay in milliseconds, wait until it responds and report that. */
  | { readonly type: 'probe'; readonly delay: number; readonly error: string }
  /** Notify observers. The status is `pinned`, `unpinned` or `remote` when the operation is done. */
  | {
      readonly type: 'changed'
      readonly operation: Operation
      readonly status: TrackerStatus
      readonly attempts: number
    }

/** Concurrency, queue sizes and priorities. */
export interface OperationLimits {
  maxPinQueueSize: number
  /** Concurrent pins that fetch content. As many pins of uploads can run beside them. */
  concurrentPins: number
  concurrentUnpins: number
  /** Concurrent operations of the kind `remote`. */
  concurrentReleases: number
  /** If absent, a queued pin starts as soon as a slot is free. */
  burstDelay?: BurstDelayInit
  /** Disables preemption: each pin keeps its slot to its end, even if it stalls. */
  isOneByOne?: boolean
  /** Age in seconds up to which a pin has priority. */
  priorityPinMaxAge: number
  priorityPinMaxRetries: number
  /** Retry delays in milliseconds: after the first failure, and at most. */
  retry: { readonly initial: number; readonly max: number }
  /** Delays between requests for the confirmation of retained content, in milliseconds. */
  confirmation: { readonly initial: number; readonly max: number }
}

/** Same text as in the Go release, which clients may match. */
export const FULL_QUEUE = 'pin/unpin operation queue is full. Try increasing max_pin_queue_size'

export const STATUSES = {
  pin: { queued: 'pin_queued', running: 'pinning', error: 'pin_error', done: 'pinned' },
  unpin: { queued: 'unpin_queued', running: 'unpinning', error: 'unpin_error', done: 'unpinned' },
  remote: { queued: 'remote', running: 'remote', error: 'remote', done: 'remote' }
} as const satisfies Record<OperationKind, Record<OperationPhase | 'done', TrackerStatus>>
