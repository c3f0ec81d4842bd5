import type { CID } from 'multiformats/cid'
import { messageOf, WorkerStats } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import { blockIdOf } from '../blocks/block-id.ts'
import type { BlockId } from '../blocks/block-id.ts'
import {
  DEFERRED_ANNOUNCEMENT_INTERVAL,
  FINAL_BROADCAST_TIMEOUT,
  MAX_SEEN_HEADS,
  REBROADCAST_JITTER
} from '../defaults.ts'
import type { Heads } from '../set/heads.ts'
import { encodeBroadcast } from './broadcast.ts'
import type { Broadcaster } from './interface.ts'
import { SubscriberRebroadcaster } from './subscriber-rebroadcaster.ts'

/** Options of a {@link HeadBroadcaster}. */
export interface HeadBroadcasterInit {
  /** Name in the list of workers. */
  name: string
  broadcaster: Broadcaster
  /** Current heads. */
  heads(): Heads
  /** Milliseconds between rebroadcasts; random jitter changes each by up to 30 %. */
  interval: number
  log: Logger
}

/**
 * Announces our heads to other replicas: a new head at once, and periodically the heads that no replica has announced
 * lately, so that replicas that missed a message or joined later catch up.
 */
export class HeadBroadcaster {
  readonly #init: HeadBroadcasterInit
  readonly #stats: WorkerStats
  readonly #abort = new AbortController()
  readonly #subscriberRebroadcaster: SubscriberRebroadcaster
  /** Heads announced since the last rebroadcast, by us or by others. */
  #seen = new Set<BlockId>()
  #latest: CID | undefined
  #publishing: Promise<void> | undefined
  #timer: NodeJS.Timeout | undefined
  #deferred: NodeJS.Timeout | undefined
  #announcedAt = -Infinity
  #unsubscribe: (() => void) | undefined

  constructor(init: HeadBroadcasterInit) {
    this.#init = init
    this.#stats = new WorkerStats(init.name)
    this.#subscriberRebroadcaster = new SubscriberRebroadcaster({
      heads: () => init.heads().cids(),
      publish: (heads) => void this.#publish(heads)
    })
  }

  start(): void {
    this.#stats.start()
    this.#unsubscribe = this.#init.broadcaster.onSubscriber?.(() => this.#subscriberRebroadcaster.onSubscriber())
    this.#schedule()
  }

  /** Waits for the message being sent, up to {@link FINAL_BROADCAST_TIMEOUT}. */
  async stop(): Promise<void> {
    clearTimeout(this.#timer)
    this.#announceLatest()
    this.#unsubscribe?.()
    this.#subscriberRebroadcaster.stop()
    const timer = setTimeout(() => this.#abort.abort(), FINAL_BROADCAST_TIMEOUT)
    await this.#publishing
    clearTimeout(timer)
    this.#abort.abort()
    this.#stats.stop()
  }

  /**
   * Announces a new head that links all earlier ones of ours. Does not wait; a newer head replaces one that has not
   * been sent yet.
   *
   * @param delay - milliseconds to wait for newer heads, or 0 to announce at once. Under load, the wait is longer
   */
  announce(head: CID, delay = 0): void {
    this.#latest = head
    if (delay === 0) this.#announceLatest()
    else
      this.#deferred ??= setTimeout(
        () => this.#announceLatest(),
        Math.max(delay, this.#untilNextAnnouncement())
      ).unref()
  }

  /** Records heads that another replica announced. We need not repeat them if they are or become ours. */
  markSeen(heads: readonly CID[]): void {
    this.#subscriberRebroadcaster.markSeen(heads)
    for (const cid of heads) if (this.#seen.size < MAX_SEEN_HEADS) this.#seen.add(blockIdOf(cid))
  }

  /** Sends the heads that no replica has announced since the last rebroadcast. */
  rebroadcast(): void {
    const unseen = this.#init
      .heads()
      .cids()
      .filter((cid) => !this.#seen.has(blockIdOf(cid)))
    this.#seen.clear()
    if (unseen.length > 0) void this.#publish(unseen)
  }

  #schedule(): void {
    const delay = this.#init.interval * (1 + REBROADCAST_JITTER * (2 * Math.random() - 1))
    this.#timer = setTimeout(() => {
      this.rebroadcast()
      this.#schedule()
    }, delay)
    this.#timer.unref()
  }

  #untilNextAnnouncement(): number {
    return this.#announcedAt + DEFERRED_ANNOUNCEMENT_INTERVAL - performance.now()
  }

  #announceLatest(): void {
    clearTimeout(this.#deferred)
    this.#deferred = undefined
    this.#announcedAt = performance.now()
    if (this.#latest !== undefined) this.#publishing ??= this.#publishLatest()
  }

  async #publishLatest(): Promise<void> {
    while (this.#latest !== undefined && !this.#abort.signal.aborted) {
      const head = this.#latest
      this.#latest = undefined
      await this.#publish([head])
    }
    this.#publishing = undefined
  }

  async #publish(heads: readonly CID[]): Promise<void> {
    this.markSeen(heads)
    const { signal } = this.#abort
    try {
      await this.#stats.record(() => this.#init.broadcaster.publish(encodeBroadcast(heads), { signal }), signal)
    } catch (err) {
      if (!signal.aborted) this.#init.log.warn(`could not announce heads to other peers: ${messageOf(err)}`)
    }
  }
}
