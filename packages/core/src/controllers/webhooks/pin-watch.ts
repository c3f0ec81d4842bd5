import type { Pin } from '@ipfs-cluster/api'
import type { Datastore, Write } from '@ipfs-cluster/datastore'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { EventBus, Logger, Startable } from '@ipfs-cluster/runtime'
import pMap from 'p-map'
import { CLUSTER_OWNER, requestKey, REQUESTS } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import type { ClusterEvents } from '../../members/events.ts'
import type { Confirmations, Unconfirmed } from '../../operations/pin/confirmations.ts'
import { decodePin, pinKeyToCid, readPinPlacement } from '../../state/codec/index.ts'
import { isSamePin } from '../../state/codec/pin.ts'
import { isMoving, ledgerPrefix, withMove } from '../../state/index.ts'
import type { PinChange, PinState } from '../../state/index.ts'
import { BATCH_INTERVAL, CONCURRENCY, DAY, MAX_AGE, MINUTE } from './defaults.ts'
import { DueQueue, nextPoll } from './due-queue.ts'
import type { Due } from './due-queue.ts'
import type { Message } from './message.ts'
import { pinResult, requestResult } from './results.ts'
import type { Result } from './results.ts'

const QUEUE = `${ledgerPrefix('watched')}due/`
const SINCE = `${ledgerPrefix('watched')}since`

/** Days after which an incomplete pin counts as failed, and is no longer watched. */
const MAX_DAYS = 7

const MAX_POLL_DELAY = 5 * MINUTE

/** The clock skew that is tolerated between the peer that added a webhook and the peer that accepted a pin. */
const CLOCK_SKEW = 5 * MINUTE

interface WatchedPin {
  /** Key of the pin in the pinset, or the ID of the record of a pin request. */
  readonly id: string
  readonly isRequest?: boolean
  /** True if the request had failed permanently when it was queued. */
  readonly isRejected?: boolean
  /**
   * Creation time in Unix seconds. A repair changes the timestamp of the pin, but must not change the ID of its event.
   */
  readonly created: number
  /** Time at which the watch began, in Unix milliseconds. */
  readonly watchedAt: number
  readonly hasFailed?: boolean
}

/** The current state of a watched pin. */
interface Subject {
  readonly pin: Pin | undefined
  /** See `PinRequest.failure`. */
  readonly failure: string
  /** @param error - empty if the pin is complete */
  readonly result: (error: string) => Promise<Result>
}

const NO_PIN: Unconfirmed = { reason: 'the CID is not in the pinset', state: 'pending', isRefused: false }

export interface PinWatchComponents {
  log: Logger
  datastore: Datastore
  events: EventBus<ClusterEvents>
  state: Pick<PinState, 'get'>
  confirmations: Pick<Confirmations, 'confirm'>
  records: Records
  /** Stores messages durably. */
  publish(messages: readonly Message[]): Promise<void>
}

/**
 * Polls the holders of new pins, and emits `pin:complete` and `pin:failed`. The watched pins are on disk. Without a
 * webhook or a listener, no pin is watched. Start it before the consensus, which replays changes when it starts.
 */
export class PinWatch implements Startable {
  readonly #components: PinWatchComponents
  readonly #queue: DueQueue<WatchedPin>
  readonly #task: RepeatingTask
  /** Creation time of the oldest webhook for pins, in Unix milliseconds. Infinity if there is none. */
  #since = Infinity
  #isRunning = false
  #isUsed = false

  constructor(components: PinWatchComponents) {
    this.#components = components
    components.records.events.on('change', (change) => this.#watchRequest(change))
    this.#queue = new DueQueue(components.datastore, QUEUE)
    this.#task = new RepeatingTask({
      name: 'webhook-pins',
      interval: BATCH_INTERVAL,
      run: (signal) => this.#checkDue(signal),
      onError: (err) => components.log.error(`cannot check whether new pins are complete: ${messageOf(err)}`)
    })
  }

  async start(): Promise<void> {
    const { datastore } = this.#components
    const since = await datastore.get(SINCE)
    if (since !== undefined) this.#since = Number(Buffer.from(since).toString())
    if ((await Array.fromAsync(datastore.keys({ prefix: QUEUE, limit: 1 }))).flat().length > 0) this.#activate()
  }

  afterStart(): void {
    this.#isRunning = true
    if (this.#isUsed) this.#task.start()
  }

  async beforeStop(): Promise<void> {
    this.#isRunning = false
    await this.#task.stop()
  }

  /**
   * Watches the pins from that time on, also during the next start, before the records are open. Infinity watches no
   * pins.
   */
  async watchSince(since: number): Promise<void> {
    if (since === this.#since) return
    await this.#components.datastore.put(SINCE, Buffer.from(String(since)), { sync: true })
    this.#since = since
  }

  /** See `ConsensusHooks.outbox`. */
  outbox(changes: readonly PinChange[]): Write[] {
    const horizon = this.#horizon()
    if (horizon === Infinity) return []
    this.#activate()
    const watchedAt = Date.now()
    return changes.flatMap((change) => {
      const created = pinnedAt(change)
      if (created === undefined || created * 1000 < horizon) return []
      return this.#queue.put({ id: change.key, created, watchedAt }, watchedAt)
    })
  }

  /**
   * Watches a new or failed pin request. A request for content that is pinned already does not change the pinset, and
   * neither does its failure.
   */
  #watchRequest({ key, before, after }: PinChange): void {
    const { log, datastore } = this.#components
    const horizon = this.#horizon(true)
    const request = horizon === Infinity ? undefined : REQUESTS.decode(key, after)
    if (request === undefined || request.owner === CLUSTER_OWNER) return
    const previous = REQUESTS.decode(key, before)
    if (previous === undefined ? request.created.toMilliseconds() < horizon : previous.failure === request.failure)
      return
    this.#activate()
    const item = { id: requestKey(request), isRequest: true, created: request.created.seconds, watchedAt: Date.now() }
    datastore.batch([this.#queue.put({ ...item, isRejected: request.failure !== '' }, item.watchedAt)]).then(
      () => this.#queue.wake(),
      (err: unknown) => log.error(`cannot watch the pin request ${item.id}: ${messageOf(err)}`)
    )
  }

  /**
   * Returns the Unix milliseconds from which pins are watched. Older pins are history that a new or rebuilt peer
   * merges, and cause no events.
   */
  #horizon(isRequest = false): number {
    const { events } = this.#components
    const hasListeners = isRequest
      ? events.hasListeners('request:result')
      : events.hasListeners('pin:complete') || events.hasListeners('pin:failed')
    return Math.max(Date.now() - MAX_AGE, Math.min(this.#since, hasListeners ? Date.now() : Infinity) - CLOCK_SKEW)
  }

  #activate(): void {
    if (this.#isUsed) return
    this.#isUsed = true
    this.#components.events.on('pin:put', () => this.#queue.wake())
    if (this.#isRunning) this.#task.start()
  }

  async #checkDue(signal: AbortSignal): Promise<void> {
    const batch = await this.#queue.due()
    if (batch.length === 0) return
    const checked = await pMap(batch, (entry) => this.#check(entry, signal), { concurrency: CONCURRENCY })
    const results = checked.flatMap(({ result }) => result ?? [])
    // After a crash between these two writes, the outboxes recognize the repeated messages by their IDs.
    await this.#components.publish(results.flatMap(({ message }) => message ?? []))
    await this.#components.datastore.batch(checked.flatMap(({ writes }) => writes))
    const { events } = this.#components
    for (const { type, event, owner } of results) {
      if (owner === undefined) events.emit(type, event)
      else events.emit('request:result', { owner, type, event })
    }
  }

  async #check({ item, removal }: Due<WatchedPin>, signal: AbortSignal): Promise<{ writes: Write[]; result?: Result }> {
    const subject = this.#horizon(item.isRequest) === Infinity ? undefined : await this.#read(item)
    if (subject === undefined) return { writes: [removal] }
    const { pin, failure, result } = subject
    if (failure !== '') return { writes: [removal], result: await result(failure) }
    // A request can arrive before its pin, so a missing pin counts as unconfirmed.
    const unconfirmed =
      pin === undefined ? NO_PIN : await this.#components.confirmations.confirm(pin, { proof: 'none', signal })
    if (unconfirmed === undefined) return { writes: [removal], result: await result('') }

    const isOverdue = Date.now() - item.watchedAt > MAX_DAYS * DAY
    const hasFailed =
      item.hasFailed === true || (unconfirmed.state === 'failed' && unconfirmed.hasError === true) || isOverdue
    // Peers retry a failed pin, so it can still complete.
    const again = this.#queue.put({ ...item, hasFailed }, nextPoll(item.watchedAt, MAX_POLL_DELAY))
    const writes = isOverdue ? [removal] : [removal, again]
    if (!hasFailed || item.hasFailed === true) return { writes }
    const error = `under-replicated${isOverdue ? ` after ${MAX_DAYS} days` : ''}: ${unconfirmed.reason}`
    return { writes, result: await result(error) }
  }

  /**
   * Returns undefined if the pin or the request was removed, or if a later item of the queue represents the request.
   */
  async #read({ id, isRequest = false, isRejected, created }: WatchedPin): Promise<Subject | undefined> {
    const { state, records } = this.#components
    if (!isRequest) {
      const pin = await state.get(pinKeyToCid(id))
      return (
        pin && {
          pin,
          failure: '',
          result: async (error) => pinResult(pin, created, await records.index.owners(id), error)
        }
      )
    }
    const request = await records.get(REQUESTS, id)
    if (request === undefined || (request.failure !== '') !== isRejected) return undefined
    const pin = await state.get(request.cid)
    return { pin, failure: request.failure, result: async (error) => requestResult(request, pin, error) }
  }
}

/**
 * Returns the time in Unix seconds if a change pins content. Undefined for an unpin, an edit, a repair or a child pin.
 */
function pinnedAt({ before, after }: PinChange): number | undefined {
  if (after === undefined) return undefined
  try {
    const { type, timestamp } = readPinPlacement(after)
    if (type !== 'pin' && type !== 'meta-pin') return undefined
    return before === undefined || isRepin(decodePin(before), decodePin(after)) ? timestamp.seconds : undefined
  } catch {
    // The consensus reports damaged pins, so the error is ignored here.
    return undefined
  }
}

/**
 * True if a client may have pinned the CID again. An edit keeps the timestamp, and a move only adds or only removes
 * allocations, or changes its control state. Any other change counts, because a repeated event is harmless.
 */
function isRepin(before: Pin, after: Pin): boolean {
  if (before.timestamp.seconds === after.timestamp.seconds) return false
  const a = new Set(before.allocations)
  const b = new Set(after.allocations)
  const isMoved = a.size === b.size ? isMoving(before) !== isMoving(after) : a.isSubsetOf(b) || b.isSubsetOf(a)
  const unmoved = { ...after, allocations: before.allocations, timestamp: before.timestamp }
  return !isMoved || !isSamePin(withMove(before, {}), withMove(unmoved, {}))
}
