import { abortable } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { DeltaBlock } from '../blocks/delta-block.ts'
import { FIRST_HEADS_TIMEOUT, MIN_LOGGED_CHANGES, PROGRESS_INTERVAL } from '../defaults.ts'
import type { LogTexts } from '../log-texts.ts'
import type { Replica } from '../set/replica.ts'

/** Synchronization of a replica with the changes of the others. */
export interface SyncProgress {
  /**
   * `complete`: nothing is known to be missing; `incomplete`: everything that is missing is unavailable, or cannot be
   * stored; `repairing`: the whole store is being checked.
   */
  readonly state: 'complete' | 'syncing' | 'incomplete' | 'repairing'
  /** All changes up to this height are merged; 0 if that is not known. The first change has height 1. */
  readonly height: number
  /** Height that the current sync has descended to, on its way from the highest change to {@link height}. */
  readonly reached: number
  /** Height of the highest change known. */
  readonly highestHeight: number
  /** Changes merged by the current sync. */
  readonly merged: number
  /** Changes known to be missing; more may be missing below each. */
  readonly missing: number
  /** Missing changes that no connected peer provides. They are retried with backoff. */
  readonly unavailable: number
  /** Changes merged per second by the current sync. */
  readonly rate: number
}

/** Options of a {@link ProgressMeter}. */
export interface ProgressMeterInit {
  replica: Pick<Replica, 'heads' | 'missing' | 'size' | 'mustRepair' | 'isJoining'>
  /** Number of missing blocks that no peer has delivered. */
  unavailable(): number
  /**
   * True while received changes cannot be stored.
   *
   * @default false
   */
  hasFailed?(): boolean
  /**
   * True while the replica waits for changes that it has not recorded as missing.
   *
   * @default false
   */
  isBehind?(): boolean
  texts: Pick<LogTexts, 'entries'>
  log: Logger
  /**
   * Monotonic clock in milliseconds.
   *
   * @default performance.now
   */
  now?: () => number
}

/** One sync from announced heads down to merged blocks. */
interface Sync {
  readonly since: number
  /** All changes up to this height were merged before. */
  readonly base: number
  merged: number
  /** Lowest height that was merged. */
  reached: number
  loggedAt: number
}

/** Measures the synchronization with other replicas, and logs the progress of long syncs. */
export class ProgressMeter {
  readonly #init: ProgressMeterInit
  readonly #now: () => number
  #sync: Sync | undefined
  #isRepairing = false
  /** True once another replica has announced its heads. */
  #isAnnounced = false
  readonly #caughtUp = Promise.withResolvers<void>()

  constructor(init: ProgressMeterInit) {
    this.#init = init
    this.#now = init.now ?? ((): number => performance.now())
  }

  get progress(): SyncProgress {
    const { heads, missing, mustRepair, isJoining } = this.#init.replica
    const isBehind = isJoining || this.#init.isBehind?.() === true
    const highest = heads.maxHeight
    const walk = this.#sync
    const hasFailed = this.#init.hasFailed?.() === true
    const isComplete = missing.size === 0 && !mustRepair && !isBehind && !hasFailed
    const unavailable = this.#init.unavailable()
    const canAdvance = !hasFailed && (unavailable < missing.size || mustRepair || isBehind)
    const pendingState = canAdvance ? 'syncing' : 'incomplete'
    const state = isComplete ? 'complete' : pendingState
    return {
      state: this.#isRepairing ? 'repairing' : state,
      height: isComplete ? highest : (walk?.base ?? 0),
      reached: isComplete ? highest : Math.min(walk?.reached ?? highest, highest),
      highestHeight: highest,
      merged: walk?.merged ?? 0,
      missing: Math.max(missing.size, Number(hasFailed || isBehind)),
      unavailable,
      rate: walk === undefined ? 0 : this.#rate(walk)
    }
  }

  /**
   * Resolves when the changes that other replicas announced first are merged, as far as they are available. Does not
   * wait for replicas that announce nothing within {@link FIRST_HEADS_TIMEOUT}.
   */
  async caughtUp(options: AbortOptions = {}): Promise<void> {
    const timer = setTimeout(() => this.expectNoHeads(), FIRST_HEADS_TIMEOUT).unref()
    try {
      await abortable(this.#caughtUp.promise, options)
    } finally {
      clearTimeout(timer)
    }
  }

  /** Ends the wait of {@link caughtUp}, unless another replica has announced its heads. */
  expectNoHeads(): void {
    if (!this.#isAnnounced) this.#caughtUp.resolve()
  }

  /** Called when another replica announces its heads, before the sync from them starts. */
  announced(): void {
    this.#isAnnounced = true
  }

  /** Starts the measurement of a sync. */
  begin(): void {
    const { heads, missing } = this.#init.replica
    const now = this.#now()
    // The lowest missing height is unknown.
    const base = missing.size === 0 ? heads.maxHeight : (this.#sync?.base ?? 0)
    this.#sync = { since: now, base, merged: 0, reached: Infinity, loggedAt: now }
  }

  /** Restarts the measurement after a join, which merges changes without their blocks. */
  joined(): void {
    if (this.#init.replica.missing.size === 0) this.#noteCaughtUp()
    this.begin()
  }

  merged(blocks: readonly DeltaBlock[]): void {
    // Under constant changes a sync may never end.
    if (this.#init.replica.missing.size === 0) this.#noteCaughtUp()
    const walk = this.#sync
    if (walk === undefined) return
    walk.merged += blocks.length
    for (const { delta } of blocks) walk.reached = Math.min(walk.reached, delta.priority)
    const now = this.#now()
    if (now - walk.loggedAt < PROGRESS_INTERVAL) return
    walk.loggedAt = now
    const left = Math.max(0, walk.reached - 1 - walk.base)
    this.#init.log.info(
      `merging changes from other peers: ${walk.merged} so far, about ${left} left (from height ` +
        `${this.#init.replica.heads.maxHeight} down to ${walk.reached}, ${this.#rate(walk)}/s)`
    )
  }

  /** Ends the measurement of a sync, which has merged all changes or all available ones. */
  end(): void {
    this.#noteCaughtUp()
    const walk = this.#sync
    this.#sync = undefined
    if (walk === undefined) return
    const { log, replica, texts } = this.#init
    const isLogged = walk.merged >= MIN_LOGGED_CHANGES || walk.loggedAt > walk.since
    if (!isLogged) return
    const { missing, size, heads } = replica
    const rest = missing.size === 0 ? 'nothing is missing' : `${missing.size} are unavailable for now`
    log.info(
      `merged ${walk.merged} changes from other peers (${this.#rate(walk)}/s), ${rest}: ` +
        `${size} ${texts.entries}, at height ${heads.maxHeight}`
    )
  }

  /** Reports the state `repairing` while `work` runs. */
  async whileRepairing(work: () => Promise<void>): Promise<void> {
    this.#isRepairing = true
    try {
      await work()
    } finally {
      this.#isRepairing = false
    }
  }

  #noteCaughtUp(): void {
    if (this.#isAnnounced) this.#caughtUp.resolve()
  }

  /** Changes per second. */
  #rate({ since, merged }: Sync): number {
    const seconds = (this.#now() - since) / 1000
    return seconds > 0 ? Math.round(merged / seconds) : 0
  }
}
