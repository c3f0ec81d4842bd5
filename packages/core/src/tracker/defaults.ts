import type { BurstDelayInit } from './queue/burst-delay.ts'
import type { OperationLimits } from './queue/operation.ts'

/** Settings of the tracker: the section `pin_tracker.stateless` of service.json. */
export interface PinTrackerInit {
  /**
   * Maximum number of queued operations. The limit applies separately to recent pins, their retries, other pins, unpins
   * and failed operations. Further pins fail with a queue-full error, and are requeued when the queue is half empty.
   * Each operation takes about 700 bytes of memory.
   *
   * @default 1_000_000
   */
  maxPinQueueSize?: number
  /**
   * Number of queued pins from which further pins wait in the pinset instead of in memory. They are reported as queued.
   * For pins that are younger than `priorityPinMaxAge`, the limit is 50% higher.
   *
   * @default 200_000
   */
  maxBacklog?: number
  /**
   * Number of pins that the IPFS node fetches concurrently. A higher number finishes sooner on a fast network. Stalled
   * pins do not count; including them, at most four times as many pins run. With 1, pins run strictly one by one, and
   * an unavailable pin blocks the rest until it times out. Uploads need no fetch, and do not count.
   *
   * @default 10
   */
  concurrentPins?: number
  /**
   * Age in milliseconds up to which a pin has priority over older pins.
   *
   * @default 86_400_000
   */
  priorityPinMaxAge?: number
  /**
   * Number of attempts after which a pin loses this priority.
   *
   * @default 5
   */
  priorityPinMaxRetries?: number
  /**
   * `cluster.pin_recover_interval` in milliseconds. Failed operations are retried after this time or half a minute,
   * whichever is shorter, then with backoff up to five of these intervals.
   *
   * @default 720_000
   */
  recoverInterval?: number
  /**
   * Minimum milliseconds between two audits, each of which compares the next 500 pins with the IPFS node. If a pin is
   * missing, all missing pins are queued. 0 disables audits, and leaves missing pins to the periodic recover.
   *
   * @default 10_000
   */
  auditInterval?: number
  /**
   * Set if the peer recovers all pins after the start. Until then, pins that the IPFS node lacks are reported as
   * queued, not as unexpectedly unpinned.
   *
   * @default false
   */
  recoversAtStart?: boolean
}

export const DEFAULT_MAX_PIN_QUEUE_SIZE = 1_000_000
/**
 * Half of this backlog fills a default bucket of the `pinqueue` informer, so a peer with a backlog still ranks lower.
 */
export const DEFAULT_MAX_BACKLOG = 200_000
/** Additional fraction of the backlog that only recent pins can use, so that they overtake old ones. */
export const PRIORITY_RESERVE = 0.5
export const DEFAULT_CONCURRENT_PINS = 10
export const DEFAULT_PRIORITY_PIN_MAX_AGE = 24 * 3600 * 1000
export const DEFAULT_PRIORITY_PIN_MAX_RETRIES = 5
export const DEFAULT_RECOVER_INTERVAL = 12 * 60 * 1000

/** Concurrent unpins. An unpin locks the pinset of a Kubo node, so more would not be faster. */
export const CONCURRENT_UNPINS = 1

/**
 * Concurrent releases. A release may wait for other peers, so releases have slots of their own and never delay an
 * unpin.
 */
const CONCURRENT_RELEASES = 8

/** Milliseconds until the second request for the confirmation of retained content. Later requests back off. */
const FIRST_CONFIRMATION_RETRY = 500

export const DEFAULT_AUDIT_INTERVAL = 10_000

/** Number of consecutive pins, and of retained pins, that one audit compares with the IPFS node. */
export const AUDIT_SIZE = 500

/** Maximum number of keys in the holdings of a peer: some 600 kB. */
export const MAX_LISTED_HOLDINGS = 10_000

/**
 * Delay of queued pins while more arrive. When 32 clients pin 1,000 CIDs on one of three peers that share a machine,
 * the responses take half the CPU time and half as long.
 */
export const BURST_DELAY: BurstDelayInit = { pause: 100, max: 2000 }

/** Maximum milliseconds until the first retry, and the maximum retry delay in recover intervals. */
export const FIRST_RETRY = 30_000
export const LATE_RETRY_INTERVALS = 5

/** Number of failed operations that are requeued in one step. */
export const RETRY_BATCH_SIZE = 1000

// The limits for stalled pins were simulated with 5,000 pins of 5 ms each, 1 % of them without a provider. The
// available pins finish after 3 s. They need 120 s without preemption, and 600 s if stalled pins keep their slots.

/**
 * Minimum milliseconds until a pin without a block counts as stalled. The timeout is longer where first blocks usually
 * take longer.
 */
export const MIN_STALL_TIMEOUT = 100

/** Milliseconds until a pin with blocks counts as stalled. Kubo reports blocks twice a second. */
export const PROGRESS_TIMEOUT = 10_000

/**
 * A stalled pin frees its slot and lets this many more pins start, up to {@link MAX_OVERCOMMIT} × `concurrentPins`
 * calls.
 */
export const STARTS_PER_STALLED_PIN = 2
export const MAX_OVERCOMMIT = 4

/** The number of pins that can wait for a flush without occupying a slot. */
export const MAX_FLUSHING_PINS = 1000

/**
 * Milliseconds without a block after which a stalled pin is preempted if a waiting pin has no free slot, and the
 * factor by which each preemption of a pin lengthens its next turn: finding providers may take long.
 */
export const PREEMPTION_TIMEOUT = 2000
export const PREEMPTION_BACKOFF = 4

/** Milliseconds before the next probe of an IPFS node that keeps disappearing right after it responded. */
export const OUTAGE_BACKOFF = { initial: 1000, max: 30_000 } as const
/**
 * A pin fails if the node becomes unavailable during its calls more often than this, without a new block in between.
 */
export const MAX_INTERRUPTIONS = 3

/** Milliseconds for an unavailable node to respond when a recover is requested. */
export const PROBE_TIMEOUT = 2000

/** Milliseconds between scans of the pinset for pins that found the queue full. */
export const REQUEUE_INTERVAL = 60_000

/** Number of pins above which a listing does not wait for the IPFS node's pinset before its first lines. */
export const MIN_LOOKUP_PINSET = 10_000

/** Number of pins in those first lines: about a screenful. The rest of the listing waits for their lookup. */
export const FIRST_LOOKUP_SIZE = 25

/** Number of pins up to which a listing reads the whole pinset at once. */
export const MAX_BUFFERED_PINSET = 2000

/** Number of pins that a listing of selected pins reads and looks up at once. */
export const LOOKUP_SIZE = 1000

/** Time that the IPFS node takes to look up a pin, as a multiple of the pin's share in a list of all pins. */
export const LOOKUP_COST = 10

/** Number of selected pins up to which they are always looked up: the node may have many pins of other applications. */
export const MAX_PLAIN_LOOKUP = 200

/**
 * Number of operations that a listing returns at once. A listing without I/O yields to the event loop between batches.
 */
export const OPERATION_BATCH_SIZE = 100

/** Maximum length of a stored error, in characters. */
export const MAX_ERROR_LENGTH = 1024

/**
 * Milliseconds until records of operations are written or deleted, and the number of records that triggers an earlier
 * write.
 */
export const RETRY_STORE_DELAY = 1000
export const RETRY_STORE_BATCH = 5000

/** Applies the defaults. */
export function limitsOf(init: PinTrackerInit): OperationLimits {
  const recoverInterval = init.recoverInterval ?? DEFAULT_RECOVER_INTERVAL
  return {
    maxPinQueueSize: init.maxPinQueueSize ?? DEFAULT_MAX_PIN_QUEUE_SIZE,
    concurrentPins: init.concurrentPins ?? DEFAULT_CONCURRENT_PINS,
    concurrentUnpins: CONCURRENT_UNPINS,
    concurrentReleases: CONCURRENT_RELEASES,
    burstDelay: BURST_DELAY,
    // A single slot means that pins run strictly one after another.
    isOneByOne: init.concurrentPins === 1,
    priorityPinMaxAge: (init.priorityPinMaxAge ?? DEFAULT_PRIORITY_PIN_MAX_AGE) / 1000,
    priorityPinMaxRetries: init.priorityPinMaxRetries ?? DEFAULT_PRIORITY_PIN_MAX_RETRIES,
    retry: { initial: Math.min(FIRST_RETRY, recoverInterval), max: LATE_RETRY_INTERVALS * recoverInterval },
    confirmation: { initial: Math.min(FIRST_CONFIRMATION_RETRY, recoverInterval), max: recoverInterval }
  }
}

/** Number of pins that listings report as refused by the IPFS node. Each costs a few calls for each listing. */
export const MAX_REFUSED_PINS = 1000
