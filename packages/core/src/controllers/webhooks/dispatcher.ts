import type { PeerId, Webhook } from '@ipfs-cluster/api'
import { backoff, messageOf, RepeatingTask, withDeadline } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import pMap from 'p-map'
import { byDistance } from '../../members/coordination.ts'
import { BATCH_INTERVAL, BATCH_SIZE, CONCURRENCY, MAX_AGE, MINUTE, PEER_TIMEOUT, RETRY } from './defaults.ts'
import { nextPoll } from './due-queue.ts'
import type { Due } from './due-queue.ts'
import type { MessageState, Senders } from './interface.ts'
import type { Message } from './message.ts'
import { isFailing } from './outbox.ts'
import type { Outbox, Outcome, PendingMessage } from './outbox.ts'
import { post } from './post.ts'

/** Number of peers that are queried before a batch is sent. */
const QUERIED_PEERS = 3

/** Milliseconds for a preferred peer to observe the same event. */
const HEAD_START = 5000

/** Milliseconds of failures after which the other peers try too, because only this peer may lack a route. */
const FAILOVER_AFTER = 15 * MINUTE

/** Milliseconds to pause after a batch that made no progress, so that the load does not grow with the backlog. */
const PAUSE = 5000

export interface DispatcherComponents {
  log: Logger
  peerId: PeerId
  senders: Senders
}

/**
 * Ranks peers like the candidates for the coordinator of a CID. The first peer is the preferred sender for the webhook.
 */
export function rankSenders(webhook: string, peers: readonly PeerId[]): PeerId[] {
  return byDistance(Buffer.from(webhook), peers)
}

/** Delivers the outbox of one webhook, except for messages that a preferred peer also holds. */
export class Dispatcher {
  readonly webhook: Webhook
  readonly outbox: Outbox
  readonly #components: DispatcherComponents
  readonly #task: RepeatingTask
  readonly #warnedAt = { failed: -Infinity, dropped: -Infinity }
  #isRunning = false
  #isStuck = false
  #pausedUntil = 0

  constructor(components: DispatcherComponents, webhook: Webhook, outbox: Outbox) {
    this.#components = components
    this.webhook = webhook
    this.outbox = outbox
    this.#task = new RepeatingTask({
      name: 'webhook-delivery',
      interval: BATCH_INTERVAL,
      run: (signal) =>
        this.#dispatch(signal).catch((err: unknown) => {
          // Delivery pauses. Otherwise, with a full disk, each batch would repeat the same messages.
          this.#isStuck = true
          this.#pause(MINUTE)
          throw err
        }),
      onError: (err) => components.log.error(`webhook ${webhook.id}: cannot update the outbox: ${messageOf(err)}`)
    })
  }

  start(): void {
    this.#isRunning = true
    this.#task.start()
  }

  async stop(): Promise<void> {
    this.#isRunning = false
    await this.#task.stop()
  }

  /** Stores the messages that the webhook subscribes to. */
  async add(messages: readonly Message[]): Promise<void> {
    const wanted = messages.filter(({ type }) => this.webhook.events.includes(type))
    if (wanted.length === 0) return
    const { dropped } = this.outbox.deliveries
    await this.outbox.add(wanted)
    if (this.outbox.deliveries.dropped > dropped) this.#warn('dropped', 'dropping events because the outbox is full')
    this.#task.runNow()
  }

  /** Returns the states of messages to another peer. `pending` is a promise to deliver. */
  async lookUp(ids: readonly string[]): Promise<MessageState[]> {
    const canDeliver = this.#isRunning && !this.#isStuck && !isFailing(this.outbox.deliveries, FAILOVER_AFTER)
    return (await this.outbox.lookUp(ids)).map((state) => (state === 'pending' && !canDeliver ? 'unknown' : state))
  }

  async #dispatch(signal: AbortSignal): Promise<void> {
    if (this.#isPaused()) return
    const batch = await this.outbox.due()
    if (batch.length === 0) return
    const others = await this.#queryPeers(batch, signal)
    const outcomes: Outcome[] = []
    const own: Due<PendingMessage>[] = []
    for (const [i, entry] of batch.entries()) {
      const { queuedAt } = entry.item
      const age = Date.now() - queuedAt
      if (others.some(({ states }) => states[i] === 'settled')) outcomes.push({ ...entry, result: 'settled' })
      else if (others.some(({ isPreferred, states }) => isPreferred && (states[i] === 'pending' || age < HEAD_START)))
        outcomes.push({ ...entry, result: 'deferred', due: nextPoll(queuedAt, MINUTE) })
      else own.push(entry)
    }
    if (outcomes.length === BATCH_SIZE && outcomes.every(({ result }) => result === 'deferred')) this.#pause(PAUSE)
    await Promise.all(outcomes.map((outcome) => this.outbox.record(outcome)))
    await this.#send(own, signal)
    this.#isStuck = false
  }

  /** Queries other peers for the states of a batch. Omits the peers that do not respond. */
  async #queryPeers(
    batch: readonly Due<PendingMessage>[],
    stopping: AbortSignal
  ): Promise<{ isPreferred: boolean; states: string[] }[]> {
    const { peerId, senders } = this.#components
    const ids = batch.map(({ item }) => item.id)
    const ranked = rankSenders(this.webhook.id, [peerId, ...senders.connected()])
    const queried = ranked.filter((peer) => peer !== peerId).slice(0, QUERIED_PEERS)
    const responses = await Promise.allSettled(
      queried.map(async (peer, rank) => ({
        isPreferred: rank < ranked.indexOf(peerId),
        states: await withDeadline(PEER_TIMEOUT, stopping, (signal) =>
          senders.remote(peer).lookUp(this.webhook.id, ids, { signal })
        )
      }))
    )
    return responses.flatMap((response) => (response.status === 'fulfilled' ? [response.value] : []))
  }

  /** Sends a batch. Messages that a pause skips stay due. */
  async #send(batch: readonly Due<PendingMessage>[], signal: AbortSignal): Promise<void> {
    let consecutiveFailures = 0
    const send = async (entry: Due<PendingMessage>): Promise<void> => {
      if (!this.#isPaused()) {
        const { delivered, error, retryAfter = 0 } = await post(this.webhook, entry.item, { signal })
        consecutiveFailures = delivered ? 0 : consecutiveFailures + 1
        if (delivered) return this.outbox.record({ ...entry, result: 'delivered' })
        this.#pause(Math.max(Math.min(retryAfter, RETRY.max), consecutiveFailures < CONCURRENCY ? 0 : PAUSE))
        this.#warn('failed', `delivery failed: ${error}`)
        const due = Date.now() + backoff(entry.item.failures + 1, RETRY, Math.random())
        if (!isExpired(entry.item)) return this.outbox.record({ ...entry, result: 'failed', due, error })
      }
      // A message expires only after a failure, so that a peer that was down for a day still delivers it.
      if (!isExpired(entry.item)) return
      this.#warn('dropped', 'dropping events that could not be delivered for a day')
      await this.outbox.record({ ...entry, result: 'expired' })
    }
    await pMap(batch, send, { concurrency: CONCURRENCY, stopOnError: false })
  }

  #isPaused(): boolean {
    return performance.now() < this.#pausedUntil
  }

  #pause(milliseconds: number): void {
    this.#pausedUntil = Math.max(this.#pausedUntil, performance.now() + milliseconds)
  }

  #warn(kind: 'failed' | 'dropped', problem: string): void {
    if (performance.now() - this.#warnedAt[kind] < RETRY.max) return
    this.#warnedAt[kind] = performance.now()
    const { webhook } = this
    this.#components.log.warn(
      `webhook ${webhook.id}: ${problem}. Check the receiver with "ipfs-cluster-ctl webhook test ${webhook.id}"`
    )
  }
}

function isExpired({ queuedAt }: PendingMessage): boolean {
  return Date.now() - queuedAt >= MAX_AGE
}
