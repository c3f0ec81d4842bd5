import type { CID } from 'multiformats/cid'
import { blockIdOf } from '../blocks/block-id.ts'
import type { BlockId } from '../blocks/block-id.ts'
import {
  MAX_SEEN_HEADS,
  NEW_SUBSCRIBER_DELAY,
  NEW_SUBSCRIBER_INTERVAL,
  NEW_SUBSCRIBER_REBROADCASTS
} from '../defaults.ts'

/** Options of a {@link SubscriberRebroadcaster}. */
export interface SubscriberRebroadcasterInit {
  /** Current heads. */
  heads(): readonly CID[]
  /** Broadcasts heads. Must not throw. */
  publish(heads: readonly CID[]): void
  /**
   * A number from 0 to below 1.
   *
   * @default Math.random
   */
  random?: () => number
}

/**
 * Rebroadcasts our heads for new subscribers: a Go peer does not ask for them, and would wait for the next periodic
 * rebroadcast, a minute or more. Sent twice, since the first message may come before the stream to the subscriber is
 * open. One rebroadcast serves all peers that subscribe together, and random delays let a replica skip heads that
 * another one has announced meanwhile.
 */
export class SubscriberRebroadcaster {
  readonly #init: SubscriberRebroadcasterInit
  readonly #random: () => number
  /** Heads announced since the last new subscriber. */
  readonly #seen = new Set<BlockId>()
  #left = 0
  #last = -Infinity
  #due = Infinity
  #timer: NodeJS.Timeout | undefined

  constructor(init: SubscriberRebroadcasterInit) {
    this.#init = init
    this.#random = init.random ?? Math.random
  }

  /** Schedules rebroadcasts for a new subscriber. */
  onSubscriber(): void {
    this.#seen.clear()
    this.#left = NEW_SUBSCRIBER_REBROADCASTS
    this.#schedule(NEW_SUBSCRIBER_DELAY * (1 + 2 * this.#random()))
  }

  /** Records heads that were broadcast, by us or by others. */
  markSeen(heads: readonly CID[]): void {
    if (this.#timer === undefined) return
    for (const cid of heads) if (this.#seen.size < MAX_SEEN_HEADS) this.#seen.add(blockIdOf(cid))
  }

  stop(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    this.#left = 0
  }

  #schedule(delay: number): void {
    const due = Math.max(performance.now() + delay, this.#last + NEW_SUBSCRIBER_INTERVAL)
    if (this.#timer !== undefined && this.#due <= due) return
    clearTimeout(this.#timer)
    this.#due = due
    this.#timer = setTimeout(() => this.#rebroadcast(), due - performance.now()).unref()
  }

  #rebroadcast(): void {
    this.#timer = undefined
    this.#last = performance.now()
    const unseen = this.#init.heads().filter((cid) => !this.#seen.has(blockIdOf(cid)))
    this.#seen.clear()
    if (unseen.length > 0) this.#init.publish(unseen)
    this.#left--
    if (this.#left > 0) this.#schedule(NEW_SUBSCRIBER_INTERVAL * (1 + this.#random()))
  }
}
