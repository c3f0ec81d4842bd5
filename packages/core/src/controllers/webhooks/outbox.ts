import { parseJSON, Time, WebhookDeliveries } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import type { Datastore, Write } from '@ipfs-cluster/datastore'
import { GroupCommit } from '@ipfs-cluster/runtime'
import pLimit from 'p-limit'
import { timeDigits } from '../../state/creation-time.ts'
import { BATCH_SIZE, DAY, MAX_OUTBOX_BYTES } from './defaults.ts'
import { DueQueue } from './due-queue.ts'
import type { Due } from './due-queue.ts'
import type { MessageState } from './interface.ts'
import type { Message } from './message.ts'

/**
 * Number of days for which receipts are kept, grouped by day. Receipts must outlive the events that a returning peer
 * derives again, and their retries.
 */
const RECEIPT_DAYS = 3

const PRESENT = Uint8Array.of(1)

export interface PendingMessage extends Message {
  /** Time at which the message was queued, in Unix milliseconds. */
  readonly queuedAt: number
  readonly failures: number
}

/**
 * The outcome of a message that was due. `settled` means that another peer has settled it, and `deferred` that another
 * peer is to send it.
 */
export type Outcome = Due<PendingMessage> &
  (
    | { readonly result: 'delivered' | 'expired' | 'settled' }
    | { readonly result: 'deferred'; readonly due: number }
    | { readonly result: 'failed'; readonly due: number; readonly error: string }
  )

/**
 * The pending messages of one webhook on this peer, and receipts of the settled messages. Only counters are in memory.
 */
export class Outbox {
  readonly #datastore: Datastore
  readonly #prefix: string
  readonly #maxBytes: number
  readonly #queue: DueQueue<PendingMessage>
  readonly #inOrder = pLimit(1)
  readonly #outcomes = new GroupCommit<Outcome>({
    commit: (outcomes) => this.#record(outcomes),
    sizeOf: () => 1,
    maxSize: BATCH_SIZE,
    maxWaiting: BATCH_SIZE
  })
  #deliveries: WebhookDeliveries
  #prunedBefore = ''

  constructor(
    components: { datastore: Datastore; peerId: PeerId },
    prefix: string,
    maxBytes: number = MAX_OUTBOX_BYTES
  ) {
    this.#datastore = components.datastore
    this.#prefix = prefix
    this.#maxBytes = maxBytes
    this.#queue = new DueQueue(components.datastore, `${prefix}due/`)
    this.#deliveries = { ...WebhookDeliveries.fromJSON({}), peer: components.peerId }
  }

  get deliveries(): WebhookDeliveries {
    return this.#deliveries
  }

  async load(): Promise<void> {
    const stored = await this.#datastore.get(`${this.#prefix}deliveries`)
    if (stored === undefined) return
    const { peer } = this.#deliveries
    this.#deliveries = { ...WebhookDeliveries.fromJSON(parseJSON(Buffer.from(stored).toString())), peer }
  }

  due(): Promise<Due<PendingMessage>[]> {
    return this.#queue.due()
  }

  async lookUp(ids: readonly string[]): Promise<MessageState[]> {
    const prefixes = [this.#pendingKey(''), ...Array.from({ length: RECEIPT_DAYS }, (_, age) => this.#receipts(age))]
    const found = await this.#datastore.getMany(ids.flatMap((id) => prefixes.map((prefix) => prefix + id)))
    return ids.map((_, i) => {
      const [pending, ...receipts] = found.slice(i * prefixes.length, (i + 1) * prefixes.length)
      if (receipts.some((receipt) => receipt !== undefined)) return 'settled'
      return pending === undefined ? 'unknown' : 'pending'
    })
  }

  /** Adds the messages that are neither pending nor settled. Drops the messages that do not fit. */
  async add(messages: readonly Message[]): Promise<void> {
    const distinct = new Map(messages.map((message) => [message.id, message]))
    await this.#commit({ sync: true }, async (next) => {
      const states = await this.lookUp([...distinct.keys()])
      const queuedAt = Date.now()
      return [...distinct.values()].flatMap((message, i): Write[] => {
        if (states[i] !== 'unknown') return []
        const bytes = Buffer.byteLength(message.body)
        if (next.pendingBytes + bytes > this.#maxBytes) {
          countDrop(next)
          return []
        }
        next.pending++
        next.pendingBytes += bytes
        return [
          this.#queue.put({ ...message, queuedAt, failures: 0 }, queuedAt),
          { type: 'put', key: this.#pendingKey(message.id), value: PRESENT }
        ]
      })
    })
    this.#queue.wake()
  }

  /** Records an outcome without syncing it to disk, because losing an outcome only repeats an attempt. */
  record(outcome: Outcome): Promise<void> {
    return this.#outcomes.add(outcome)
  }

  async #record(outcomes: readonly Outcome[]): Promise<void> {
    await this.#commit({ sync: false }, (next) =>
      outcomes.flatMap((each) => [each.removal, ...this.#apply(each, next)])
    )
    const oldest = this.#receipts(RECEIPT_DAYS - 1)
    if (oldest === this.#prunedBefore) return
    await this.#datastore.deleteRange({ prefix: `${this.#prefix}settled/`, lt: oldest })
    this.#prunedBefore = oldest
  }

  #apply(outcome: Outcome, next: WebhookDeliveries): Write[] {
    const { item } = outcome
    if (outcome.result === 'deferred') return [this.#queue.put(item, outcome.due)]
    if (outcome.result === 'failed') {
      next.failed++
      next.error = outcome.error
      if (next.failingSince.isZero) next.failingSince = Time.now().truncate()
      return [this.#queue.put({ ...item, failures: item.failures + 1 }, outcome.due)]
    }
    next.pending--
    next.pendingBytes -= Buffer.byteLength(item.body)
    if (outcome.result === 'expired') countDrop(next)
    if (outcome.result === 'delivered') {
      next.delivered++
      next.deliveredAt = Time.now().truncate()
    }
    if (outcome.result === 'delivered' || next.pending === 0) {
      next.failingSince = Time.ZERO
      next.error = ''
    }
    return [
      { type: 'del', key: this.#pendingKey(item.id) },
      { type: 'put', key: this.#receipts(0) + item.id, value: PRESENT }
    ]
  }

  /** Commits writes together with the counters, which `change` updates. */
  #commit(options: { sync: boolean }, change: (next: WebhookDeliveries) => Write[] | Promise<Write[]>): Promise<void> {
    return this.#inOrder(async () => {
      const next = { ...this.#deliveries }
      const writes = await change(next)
      const value = Buffer.from(WebhookDeliveries.toText(next))
      await this.#datastore.batch([...writes, { type: 'put', key: `${this.#prefix}deliveries`, value }], options)
      this.#deliveries = next
    })
  }

  #pendingKey(id: string): string {
    return `${this.#prefix}pending/${id}`
  }

  /**
   * Returns the key prefix of the receipts of one day.
   *
   * @param age - in days
   */
  #receipts(age: number): string {
    return `${this.#prefix}settled/${timeDigits((Math.floor(Date.now() / DAY) - age) * DAY)}/`
  }
}

function countDrop(deliveries: WebhookDeliveries): void {
  deliveries.dropped++
  deliveries.droppedAt = Time.now().truncate()
}

/** True if an event was dropped within the last day. */
export function hasDropped({ droppedAt }: WebhookDeliveries): boolean {
  return Date.now() - droppedAt.toMilliseconds() < DAY
}

/** True if all attempts have failed, for at least that many milliseconds. */
export function isFailing({ failingSince }: WebhookDeliveries, duration = -Infinity): boolean {
  return !failingSince.isZero && Date.now() - failingSince.toMilliseconds() >= duration
}
