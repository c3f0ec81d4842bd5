import { Time } from '@ipfs-cluster/api'
import type { TrackerStatus } from '@ipfs-cluster/api'
import { backoff, FifoSet } from '@ipfs-cluster/runtime'
import { PriorityQueue } from './priority-queue.ts'
import { BurstDelay } from './burst-delay.ts'
import type { CidKey } from '../../state/cid-key.ts'
import {
  MAX_ERROR_LENGTH,
  MAX_FLUSHING_PINS,
  MAX_INTERRUPTIONS,
  MAX_OVERCOMMIT,
  PREEMPTION_BACKOFF,
  PREEMPTION_TIMEOUT,
  PROGRESS_TIMEOUT,
  RETRY_BATCH_SIZE,
  STARTS_PER_STALLED_PIN
} from '../defaults.ts'
import { DueSet } from './due-set.ts'
import type {
  Failure,
  Operation,
  OperationEffect,
  OperationEvent,
  OperationKind,
  OperationLimits,
  OperationPhase,
  OperationRequest,
  StepContext
} from './operation.ts'
import { FULL_QUEUE, STATUSES } from './operation.ts'
import type { Outage } from './outage-breaker.ts'
import { OutageBreaker } from './outage-breaker.ts'
import { StallTimeout } from './stall-timeout.ts'

/** The priority level of old and preempted pins. Repairs and moves are among them. */
const OLD_PINS = 2

interface MutableOperation extends Operation {
  phase: OperationPhase
  since: Time
  attempts: number
  priority: boolean
  error: string
  blocks: number
  progressAt: Time
  preemptions: number
  retryAt: number
  isRetry: boolean
  mayBeHeld: boolean
  isUploaded: boolean
  retainedAt: number | undefined
  /**
   * True if the operation was requested again while it was running. The pin may have changed, so the operation must run
   * once more.
   */
  needsRerun: boolean
  /** Number of outages of the IPFS node during this operation's calls since its last progress. */
  interruptions: number
}

/** A call that has not settled. */
interface Call {
  readonly operation: MutableOperation
  /** The lane whose slot the call occupies. */
  readonly lane: Lane
  /** True if the call fetches a pin of the level {@link OLD_PINS}. */
  readonly isOld: boolean
  readonly startedAt: number
  /** Time of the last progress, initially the start time. */
  progressAt: number
  hasProgress: boolean
  /** True if the call is stalled, and so does not occupy a slot. */
  isStalled: boolean
  /** True if the call only waits for a flush, and so neither occupies a slot nor stalls. */
  isFlushing: boolean
  /** True if the call was preempted, and its abort is pending. */
  isPreempted: boolean
}

/**
 * The queue and the slots of one kind of work: fetches, pins of uploads, unpins or releases. Each kind has its own lane,
 * so that no kind waits for another.
 */
interface Lane {
  readonly queue: PriorityQueue<MutableOperation>
  readonly slots: number
  running: number
  /** Number of running calls that only wait for a flush. */
  flushing: number
}

/** Number of operations of each kind in each phase. Scheduled retries count as failed. */
export type OperationCounts = Record<OperationKind, Record<OperationPhase, number>>

/** Status of an operation as shown to clients. */
export interface OperationView {
  readonly status: TrackerStatus
  readonly error: string
  readonly since: Time
}

/**
 * Schedules operations. A CID has at most one operation, which a newer operation of another kind replaces. This class
 * is a pure state machine: events and time go in, effects come out.
 *
 * - The pin of an upload fetches nothing, so it neither waits for a fetch nor takes its slot.
 * - Recent pins go first, but leave one slot to old pins, so that they cannot starve repairs.
 * - A stalled pin frees its slot; if too many are stalled, a waiting pin preempts it, and it is requeued.
 * - A pin that waits for a flush frees its slot too, so that many pins share one flush.
 * - Each preemption lengthens the next turn of a pin, but a new pin always gets the slot of the latest call soon.
 * - Failed operations are retried with backoff, and so are releases of content that has to be retained.
 * - While the IPFS node is unavailable nothing is started, and queued operations are shown as failed.
 *
 * @example
 * const context = { time: Time.now(), ms: performance.now(), random: Math.random() }
 * const effects = operations.step({ type: 'requested', kind: 'pin', key, pinnedAt: 1700000000 }, context)
 */
export class Operations {
  readonly #limits: OperationLimits
  readonly #operations = new Map<CidKey, MutableOperation>()
  readonly #counts: OperationCounts = {
    pin: { queued: 0, running: 0, error: 0 },
    unpin: { queued: 0, running: 0, error: 0 },
    remote: { queued: 0, running: 0, error: 0 }
  }
  readonly #pins: Lane
  readonly #uploads: Lane
  readonly #unpins: Lane
  readonly #releases: Lane
  /**
   * Unsettled calls by CID, in the order of their starts. The call of a replaced operation delays the next call for its
   * CID.
   */
  readonly #calls = new Map<CidKey, Call>()
  readonly #failed = new FifoSet<MutableOperation>()
  readonly #retained = new Set<Operation>()
  readonly #retries = new DueSet<MutableOperation>()
  readonly #stallTimeout = new StallTimeout()
  readonly #breaker = new OutageBreaker()
  readonly #burstDelay: BurstDelay | undefined
  #latestPinCall: Call | undefined
  #preempting = 0
  #stalled = 0
  /** Number of running calls with `isOld`. */
  #oldCalls = 0
  /** Caches {@link Operations.#nextTimeout}. Cleared by each change of a call. */
  #timeout: { readonly at: number; readonly isCrowded: boolean; readonly hasNew: boolean } | undefined
  #open = false
  #effects: OperationEffect[] = []

  constructor(limits: OperationLimits) {
    this.#limits = limits
    this.#burstDelay = limits.burstDelay && new BurstDelay(limits.burstDelay)
    const lane = (levels: number, slots: number): Lane => {
      return { queue: new PriorityQueue({ levels, limit: limits.maxPinQueueSize }), slots, running: 0, flushing: 0 }
    }
    this.#pins = lane(3, limits.concurrentPins)
    this.#uploads = lane(1, limits.concurrentPins)
    this.#unpins = lane(2, limits.concurrentUnpins)
    this.#releases = lane(2, limits.concurrentReleases)
  }

  /** Number of operations. */
  get size(): number {
    return this.#operations.size
  }

  get(key: CidKey): Operation | undefined {
    return this.#operations.get(key)
  }

  /** All operations, in the order of their requests. */
  values(): IterableIterator<Operation> {
    return this.#operations.values()
  }

  /** Operations whose content is retained. */
  get retained(): ReadonlySet<Operation> {
    return this.#retained
  }

  /** Number of queued pins. */
  get queuedPins(): number {
    return this.#counts.pin.queued
  }

  /** Time since which the oldest queued pin has been waiting; undefined if none is queued. */
  get queuedSince(): Time | undefined {
    const times = [...this.#pins.queue.heads(), ...this.#uploads.queue.heads()].map(({ since }) => since)
    return times.toSorted((a, b) => a.toMilliseconds() - b.toMilliseconds())[0]
  }

  /** True if the queue has capacity for another pin. */
  get hasPlace(): boolean {
    return this.#waitingPins < this.#limits.maxPinQueueSize
  }

  /** True if the queue of pins is at most half full and the IPFS node is available, so that more pins can be queued. */
  get isHalfFree(): boolean {
    return this.outage === undefined && this.#waitingPins <= this.#limits.maxPinQueueSize / 2
  }

  get counts(): Readonly<OperationCounts> {
    return this.#counts
  }

  /** Set while the IPFS node is unavailable. */
  get outage(): Outage | undefined {
    return this.#breaker.outage
  }

  /** The status to show. Queued operations are shown as failed while the IPFS node is unavailable. */
  view(operation: Operation): OperationView {
    const { phase, since, error } = operation
    const status = this.statusOf(operation)
    const outage = this.#breaker.outage
    if (phase === 'queued' && outage !== undefined) {
      const later = since.toUnixNanoseconds() > outage.since.toUnixNanoseconds() ? since : outage.since
      return { status, error: outage.error, since: later }
    }
    const hasFailed = shownPhase(operation) === 'error' && operation.retainedAt === undefined
    return { status, error: hasFailed ? error : '', since }
  }

  /** Returns only the status of {@link Operations.view}, which is faster. */
  statusOf(operation: Operation): TrackerStatus {
    const isHeldUp = operation.phase === 'queued' && this.#breaker.outage !== undefined
    return STATUSES[operation.kind][isHeldUp ? 'error' : shownPhase(operation)]
  }

  /** Position in the queue of its lane, 1 for the next; 0 if it is not queued. */
  placeOf({ key }: Operation): number {
    const operation = this.#operations.get(key)
    if (operation?.phase !== 'queued') return 0
    const { queue } = this.#lane(operation)
    // An operation that is not in the queue waits for an older call of its CID, and is queued last after that.
    return queue.placeOf(operation) || queue.size + 1
  }

  /** Number of queued operations in the lane of an operation. */
  waitingWith({ kind, isUploaded }: Operation): number {
    const uploads = kind === 'pin' ? this.#uploads.queue.size : 0
    return isUploaded ? uploads : this.#counts[kind].queued - uploads
  }

  /** Time of the next `woken` event on the clock of {@link StepContext.ms}; undefined if none is needed. */
  get nextWake(): number | undefined {
    if (!this.#open) return undefined
    const retry = this.#retries.next ?? Infinity
    const start = this.#burstDelay?.end ?? Infinity
    const next = this.#breaker.outage === undefined ? Math.min(retry, start, this.#nextTimeout) : retry
    return next === Infinity ? undefined : next
  }

  /** Processes an event, and returns the effects to execute, in order. */
  step(event: OperationEvent, now: StepContext): OperationEffect[] {
    switch (event.type) {
      case 'opened':
      case 'closed':
        this.#open = event.type === 'opened'
        break
      case 'requested':
        this.#request(event, false, now)
        break
      case 'remembered':
        this.#restoreFailure(event.failure, now.ms + event.retryIn)
        break
      case 'progress':
        this.#progress(event.operation, event.blocks, now)
        break
      case 'flushing':
        this.#onFlushing(event.operation, now)
        break
      case 'settled':
        this.#settle(event, now)
        break
      case 'answering':
        this.#breaker.close()
        break
      case 'woken':
        break
    }
    this.#advance(now)
    const effects = this.#effects
    this.#effects = []
    return effects
  }

  /** Number of waiting pins, including scheduled retries, which are counted as failed but occupy the queue. */
  get #waitingPins(): number {
    return Math.max(this.queuedPins, this.#pins.queue.size)
  }

  /** True if queued pins wait for the slots of running pins, and may preempt them. */
  get #isWaitedFor(): boolean {
    return this.#pins.queue.size > 0 && this.#limits.isOneByOne !== true
  }

  /**
   * Time at which the next call stalls or is preempted; Infinity if no pin waits for its slot. Cached while no call
   * changes, since a recover may request a million pins in a row.
   */
  get #nextTimeout(): number {
    if (!this.#isWaitedFor) return Infinity
    const isCrowded = this.#isCrowded
    const hasNew = this.#hasNewPin
    if (this.#timeout?.isCrowded !== isCrowded || this.#timeout.hasNew !== hasNew) {
      let at = Infinity
      for (const call of this.#calls.values()) at = Math.min(at, this.#preemptedAt(call), this.#stallsAt(call))
      this.#timeout = { at, isCrowded, hasNew }
    }
    return this.#timeout.at
  }

  /** True if a recent pin waits for its first turn. */
  get #hasNewPin(): boolean {
    return this.#pins.queue.sizeOf(0) > 0
  }

  /** True if there are more waiting pins than free slots. */
  get #isCrowded(): boolean {
    const { queue, running } = this.#pins
    return queue.size > this.#slotsOf(this.#pins) - running + this.#preempting
  }

  #advance(now: StepContext): void {
    if (!this.#open) return
    for (const operation of this.#retries.take(now.ms, RETRY_BATCH_SIZE)) {
      this.#request(operation, true, now)
    }
    if (this.#breaker.outage !== undefined) return
    if (now.ms >= this.#nextTimeout) {
      this.#markStalled(now)
      this.#preempt(now)
      this.#timeout = undefined
    }
    if (this.#burstDelay?.isActive(now.ms) !== true) this.#startNext(this.#pins, now)
    this.#startNext(this.#uploads, now)
    this.#startNext(this.#unpins, now)
    this.#startNext(this.#releases, now)
  }

  /** @param isScheduled - true for a retry that the backoff timer has triggered */
  #request(request: OperationRequest, isScheduled: boolean, now: StepContext): void {
    const { kind, key, pinnedAt, mayBeHeld = false } = request
    const isUploaded = kind === 'pin' && !isScheduled && request.isUploaded === true
    const existing = this.#operations.get(key)
    const isReleased = kind === 'remote' && mayBeHeld
    if (existing?.kind === kind && existing.phase !== 'error') {
      existing.needsRerun = existing.phase === 'running'
      existing.mayBeHeld ||= isReleased
      this.#endRetry(existing)
      if (isUploaded) this.#markUploaded(existing)
      return
    }
    // Attempts are counted across retries.
    const operation =
      existing?.kind === kind
        ? { ...existing, pinnedAt, mayBeHeld: existing.mayBeHeld || isReleased }
        : { ...newOperation(kind, key, pinnedAt), mayBeHeld: mayBeHeld || isUnreleased(existing) }
    operation.isRetry = isScheduled && kind === 'pin' && operation.attempts > 0
    operation.isUploaded = isUploaded
    // New allocations are confirmed without the backoff of the old allocations.
    if (kind === 'remote' && !isScheduled) operation.attempts = 0
    if (existing !== undefined) this.#discard(existing)
    this.#enqueue({ ...operation, since: now.time, priority: this.#isPriority(operation, now.time) }, now)
  }

  /** Moves a queued pin to the lane of uploads. A running pin moves for its next run. */
  #markUploaded(operation: MutableOperation): void {
    if (operation.isUploaded) return
    operation.isUploaded = true
    if (this.#pins.queue.delete(operation)) this.#uploads.queue.push(operation, levelOf(operation), true)
  }

  /** Reports a pin as queued or pinning again. */
  #endRetry(operation: MutableOperation): void {
    if (!operation.isRetry) return
    this.#count(operation, -1)
    operation.isRetry = false
    this.#count(operation, 1)
    this.#report(operation)
  }

  #isPriority({ kind, pinnedAt, attempts }: Operation, now: Time): boolean {
    const { priorityPinMaxAge, priorityPinMaxRetries } = this.#limits
    return kind === 'pin' && now.seconds < pinnedAt + priorityPinMaxAge && attempts <= priorityPinMaxRetries
  }

  /** Queues a requested operation, which fails if the queue is full. */
  #enqueue(operation: MutableOperation, now: StepContext): void {
    const { queue } = this.#lane(operation)
    if (queue === this.#pins.queue) this.#burstDelay?.onPin(queue.size, now.ms)
    const isTaken = queue.push(operation, levelOf(operation))
    this.#operations.set(operation.key, operation)
    operation.phase = 'queued'
    operation.retryAt = 0
    this.#count(operation, 1)
    if (isTaken) return this.#report(operation)
    this.#fail(operation, FULL_QUEUE, now)
    this.#effects.push({ type: 'refused', operation })
  }

  /** Requeues an accepted operation, beyond the limit if necessary. */
  #requeue(operation: MutableOperation, now: StepContext): void {
    this.#setPhase(operation, 'queued', now.time)
    this.#lane(operation).queue.push(operation, levelOf(operation), true)
    this.#report(operation)
  }

  #discard(operation: MutableOperation): void {
    this.#timeout = undefined
    this.#operations.delete(operation.key)
    this.#count(operation, -1)
    this.#failed.delete(operation)
    if (operation.phase === 'error') this.#retries.delete(operation, operation.retryAt)
    if (operation.phase === 'running') this.#effects.push({ type: 'abort', operation })
    if (operation.phase === 'queued') this.#lane(operation).queue.delete(operation)
  }

  #restoreFailure({ key, kind, since, attempts, pinnedAt, error }: Failure, retryAt: number): void {
    if (this.#operations.has(key)) return
    const operation = { ...newOperation(kind, key, pinnedAt), since, attempts, error, retryAt, phase: 'error' as const }
    if (this.#failed.size >= this.#limits.maxPinQueueSize) {
      this.#effects.push({ type: 'forgotten', operation })
      return
    }
    operation.priority = this.#isPriority(operation, since)
    this.#operations.set(key, operation)
    this.#count(operation, 1)
    this.#failed.push(operation)
    this.#retries.add(operation, retryAt)
  }

  #progress(operation: Operation, blocks: number, now: StepContext): void {
    const call = this.#calls.get(operation.key)
    if (call?.operation !== operation) return
    this.#timeout = undefined
    if (call.lane === this.#pins && !call.hasProgress) this.#stallTimeout.onFirstProgress(now.ms - call.startedAt)
    if (call.isStalled) this.#stalled--
    call.isStalled = false
    call.hasProgress = true
    call.progressAt = now.ms
    // A resumed call counts existing blocks again, so only a higher count is progress.
    if (blocks <= call.operation.blocks) return
    call.operation.blocks = blocks
    call.operation.progressAt = now.time
    call.operation.interruptions = 0
    if (this.#operations.get(operation.key) === operation) this.#endRetry(call.operation)
  }

  #onFlushing(operation: Operation, now: StepContext): void {
    const call = this.#calls.get(operation.key)
    if (call?.operation !== operation || call.isFlushing) return
    this.#progress(operation, 0, now)
    call.isFlushing = true
    call.lane.flushing++
    if (call.isOld) this.#oldCalls--
  }

  #markStalled(now: StepContext): void {
    for (const call of this.#calls.values()) {
      if (now.ms < this.#stallsAt(call)) continue
      call.isStalled = true
      this.#stalled++
    }
  }

  /** Time at which a call counts as stalled; Infinity if it is already stalled, or is no fetch. */
  #stallsAt({ lane, isStalled, isFlushing, hasProgress, progressAt }: Call): number {
    if (lane !== this.#pins || isStalled || isFlushing) return Infinity
    return progressAt + (hasProgress ? PROGRESS_TIMEOUT : this.#stallTimeout.milliseconds)
  }

  /** Maximum number of calls, including stalled and flushing ones. */
  #slotsOf(lane: Lane): number {
    const stalled = lane === this.#pins ? this.#stalled : 0
    const working = Math.min(MAX_OVERCOMMIT * lane.slots, lane.slots + STARTS_PER_STALLED_PIN * stalled)
    return working + Math.min(lane.flushing, MAX_FLUSHING_PINS)
  }

  /** Preempts stalled pins, one for each waiting pin that has no slot. */
  #preempt(now: StepContext): void {
    for (const call of this.#calls.values()) {
      if (now.ms < this.#preemptedAt(call)) continue
      this.#preempting++
      call.isPreempted = true
      call.operation.preemptions++
      this.#effects.push({ type: 'abort', operation: call.operation })
    }
  }

  /** Time at which a call is preempted if it stays stalled; Infinity if all waiting pins have a slot. */
  #preemptedAt(call: Call): number {
    const { operation, isPreempted, hasProgress, progressAt } = call
    if (call.lane !== this.#pins || isPreempted || call.isFlushing) return Infinity
    if (this.#operations.get(operation.key) !== operation) return Infinity
    if (!this.#isCrowded) return Infinity
    // Only the latest call gets the shortest timeout when a new pin waits. The earlier calls keep their long timeouts,
    // which content with slow providers needs.
    const yields = call === this.#latestPinCall && this.#hasNewPin
    const turn = PREEMPTION_TIMEOUT * PREEMPTION_BACKOFF ** (yields ? 0 : operation.preemptions)
    return progressAt + (hasProgress ? PROGRESS_TIMEOUT : turn)
  }

  /**
   * True if no old pin is being fetched. An old pin never follows another one on this ground, or it would take the slot
   * that a preemption has freed for a new pin.
   */
  get #isTurnOfOldPins(): boolean {
    return this.#pins.slots > 1 && this.#oldCalls === 0 && this.#latestPinCall?.isOld === false
  }

  #startNext(lane: Lane, now: StepContext): void {
    while (lane.running < this.#slotsOf(lane)) {
      const operation = lane.queue.shift(lane === this.#pins && this.#isTurnOfOldPins ? OLD_PINS : 0)
      if (operation === undefined) return
      // An earlier call for this CID is being aborted; #settle requeues this operation.
      if (this.#calls.has(operation.key)) continue
      this.#startCall(operation, now)
    }
  }

  #startCall(operation: MutableOperation, now: StepContext): void {
    this.#setPhase(operation, 'running', now.time)
    if (operation.preemptions === 0) operation.attempts++
    const lane = this.#lane(operation)
    lane.running++
    this.#timeout = undefined
    const call = {
      operation,
      lane,
      isOld: lane === this.#pins && levelOf(operation) === OLD_PINS,
      startedAt: now.ms,
      progressAt: now.ms,
      hasProgress: false,
      isStalled: false,
      isFlushing: false,
      isPreempted: false
    }
    this.#calls.set(operation.key, call)
    if (lane === this.#pins) this.#latestPinCall = call
    if (call.isOld) this.#oldCalls++
    this.#report(operation)
    this.#effects.push({ type: 'start', operation })
  }

  #settle(event: Extract<OperationEvent, { type: 'settled' }>, now: StepContext): void {
    const { error, isOutage = false, isRetained = false, needsFetch = false } = event
    const call = this.#calls.get(event.operation.key)
    if (call === undefined || call.operation !== event.operation) return
    const { operation } = call
    this.#timeout = undefined
    this.#calls.delete(operation.key)
    call.lane.running--
    if (call.isPreempted) this.#preempting--
    if (call.isFlushing) call.lane.flushing--
    else if (call.isOld) this.#oldCalls--
    if (call.isStalled) this.#stalled--
    if (error === undefined || isRetained) this.#onSuccess(call, now)
    else if (isOutage && this.#open) this.#openBreaker(error, now)
    const current = this.#operations.get(operation.key)
    if (isRetained && current === operation) {
      operation.retainedAt ??= now.ms
      operation.error = truncate(error ?? '')
      this.#retained.add(operation)
    }
    if (current !== operation) {
      if (current?.phase === 'queued') this.#lane(current).queue.push(current, levelOf(current), true)
      return
    }
    if (needsFetch) {
      // A request during the call can come from an upload that has ended since.
      operation.isUploaded = operation.needsRerun
      operation.needsRerun = false
      if (operation.preemptions === 0) operation.attempts--
      this.#requeue(operation, now)
      return
    }
    if (error === undefined) {
      this.#succeed(operation, now)
      return
    }
    let runsAgain = !this.#open || call.isPreempted || operation.needsRerun
    if (!runsAgain && isOutage) {
      operation.interruptions++
      runsAgain = operation.interruptions <= MAX_INTERRUPTIONS
    }
    if (runsAgain) {
      operation.needsRerun = false
      if (isOutage) operation.error = truncate(error)
      this.#requeue(operation, now)
    } else {
      this.#fail(operation, error, now)
    }
  }

  #onSuccess({ lane, hasProgress, startedAt }: Call, now: StepContext): void {
    this.#breaker.onSuccess()
    if (lane === this.#pins && !hasProgress) this.#stallTimeout.onFirstProgress(now.ms - startedAt)
  }

  #openBreaker(error: string, now: StepContext): void {
    const delay = this.#breaker.open(truncate(error), now)
    if (delay !== undefined) this.#effects.push({ type: 'probe', delay, error })
  }

  #succeed(operation: MutableOperation, now: StepContext): void {
    if (!operation.needsRerun) {
      this.#operations.delete(operation.key)
      this.#count(operation, -1)
      this.#report(operation, STATUSES[operation.kind].done)
      return
    }
    const { kind, key, pinnedAt, priority, isUploaded } = operation
    const mayBeHeld = kind === 'pin'
    const rerun = { ...newOperation(kind, key, pinnedAt), priority, isUploaded, mayBeHeld, since: now.time }
    this.#count(operation, -1)
    this.#count(rerun, 1)
    this.#operations.set(key, rerun)
    this.#requeue(rerun, now)
  }

  #fail(operation: MutableOperation, error: string, now: StepContext): void {
    this.#setPhase(operation, 'error', now.time)
    operation.error = truncate(error)
    operation.preemptions = 0
    operation.interruptions = 0
    operation.needsRerun = false
    operation.isRetry = false
    const delays = operation.retainedAt === undefined ? this.#limits.retry : this.#limits.confirmation
    operation.retryAt = now.ms + backoff(Math.max(1, operation.attempts), delays, now.random)
    this.#retries.add(operation, operation.retryAt)
    this.#report(operation)
    this.#failed.push(operation)
    if (this.#failed.size <= this.#limits.maxPinQueueSize) return
    // The number of failed operations is bounded. A dropped pin is reported as unexpectedly unpinned.
    const oldest = this.#failed.shift()
    if (oldest === undefined) return
    this.#discard(oldest)
    this.#effects.push({ type: 'forgotten', operation: oldest })
  }

  #setPhase(operation: MutableOperation, phase: OperationPhase, now: Time): void {
    this.#count(operation, -1)
    operation.phase = phase
    operation.since = now
    this.#count(operation, 1)
  }

  #count(operation: Operation, by: 1 | -1): void {
    this.#counts[operation.kind][shownPhase(operation)] += by
    if (operation.retainedAt === undefined) return
    if (by > 0) this.#retained.add(operation)
    else this.#retained.delete(operation)
  }

  #report(operation: MutableOperation, status: TrackerStatus = this.statusOf(operation)): void {
    if (operation.isRetry && status === 'pin_error') return
    this.#effects.push({ type: 'changed', operation, status, attempts: operation.attempts })
  }

  #lane({ kind, isUploaded }: Operation): Lane {
    if (isUploaded) return this.#uploads
    if (kind === 'remote') return this.#releases
    return kind === 'pin' ? this.#pins : this.#unpins
  }
}

/**
 * Returns the priority level of an operation. Recent pins come first, then their retries, then old and preempted pins.
 * Content that may be held here comes before other remote pins.
 */
function levelOf({ kind, priority, preemptions, mayBeHeld, retainedAt, isRetry, isUploaded }: Operation): number {
  if (kind === 'remote') return mayBeHeld && retainedAt === undefined ? 0 : 1
  if (kind === 'unpin' || isUploaded) return 0
  if (!priority || preemptions > 0) return OLD_PINS
  return isRetry ? 1 : 0
}

/** True if the IPFS node may still hold content that is allocated to other peers. */
function isUnreleased(operation: Operation | undefined): boolean {
  return operation?.kind === 'remote' && (operation.mayBeHeld || operation.retainedAt !== undefined)
}

function shownPhase({ phase, isRetry }: Operation): OperationPhase {
  return isRetry ? 'error' : phase
}

function newOperation(kind: OperationKind, key: CidKey, pinnedAt: number): MutableOperation {
  return {
    kind,
    key,
    pinnedAt,
    phase: 'queued',
    since: Time.ZERO,
    attempts: 0,
    priority: false,
    error: '',
    blocks: 0,
    progressAt: Time.ZERO,
    preemptions: 0,
    retryAt: 0,
    isRetry: false,
    mayBeHeld: false,
    isUploaded: false,
    retainedAt: undefined,
    needsRerun: false,
    interruptions: 0
  }
}

/**
 * Truncates an error message, because a proxy may return a whole HTML page. The text is copied, because a substring
 * keeps the whole text in memory.
 */
function truncate(error: string): string {
  return error.length <= MAX_ERROR_LENGTH ? error : Buffer.from(error.slice(0, MAX_ERROR_LENGTH)).toString()
}
