import type { CID } from 'multiformats/cid'
import { STALL_TIMEOUT } from '../../network/hedging.ts'
import type { Reputation } from '../../network/reputation.ts'
import type { Source } from './source.ts'

/** Maximum milliseconds between two hedges of a request. */
const MAX_HEDGE_INTERVAL = 1000
/** A shared abort reason. A new error with a stack trace for each block would cost more than the rest of a request. */
const ENDED = new Error('the request has ended')

export interface BlockRequestInit {
  cid: CID
  /** The sources, in the order in which to ask them. */
  sources: Source[]
  reputation: Reputation
  /** Milliseconds until the first hedge. */
  hedgeDelay: number
  /** Called if the block should also be fetched in another way. */
  onSlow: () => void
}

/**
 * The request for one block. It asks the next source when one lacks the block. While sources are slow it also asks
 * further ones, twice as many each time.
 */
export class BlockRequest {
  readonly #init: BlockRequestInit
  readonly #result = Promise.withResolvers<Uint8Array | undefined>()
  readonly #ended = new AbortController()
  readonly #startedAt = performance.now()
  /** Sources that have not responded, with the time of the request. */
  readonly #pending = new Map<Source, number>()
  #unasked: Source[]
  #hedges = 0
  /** Time at which `onSlow` was called. */
  #slowAt: number | undefined
  #timer: NodeJS.Timeout | undefined

  constructor(init: BlockRequestInit) {
    this.#init = init
    this.#unasked = init.sources
  }

  /** @returns verified bytes, or undefined if no source stores the block */
  async run(signal: AbortSignal): Promise<Uint8Array | undefined> {
    signal.throwIfAborted()
    const onAbort = (): void => {
      // Usually, the request is aborted because the fallback has delivered the block, so the slow sources are demoted.
      if (this.#slowAt !== undefined) this.#demoteAskedBefore(this.#slowAt)
      this.#result.reject(signal.reason)
    }
    signal.addEventListener('abort', onAbort, { once: true })
    try {
      this.#scheduleHedge()
      this.#askNext()
      return await this.#result.promise
    } finally {
      signal.removeEventListener('abort', onAbort)
      clearTimeout(this.#timer)
      for (const source of this.#pending.keys()) source.endProbe(this)
      this.#ended.abort(ENDED)
    }
  }

  #askNext(): void {
    let next = this.#unasked.shift()
    while (next?.isAvailable === false) next = this.#unasked.shift()
    if (next !== undefined) void this.#ask(next)
    if (this.#pending.size === 0) this.#result.resolve(undefined)
    else if ([...this.#pending.keys()].every((source) => source.isUnlikely)) this.#reportSlow()
  }

  async #ask(source: Source): Promise<void> {
    const askedAt = performance.now()
    this.#pending.set(source, askedAt)
    const bytes = await source.request(this.#init.cid, this.#ended.signal)
    if (this.#ended.signal.aborted) return
    this.#pending.delete(source)
    source.endProbe(this)
    if (bytes === undefined) return this.#askNext()
    this.#init.reputation.onDelivered(source.id, bytes.length)
    this.#demoteAskedBefore(askedAt)
    this.#result.resolve(bytes)
  }

  #scheduleHedge(): void {
    const { hedgeDelay } = this.#init
    const interval = Math.min((performance.now() - this.#startedAt) / 4, MAX_HEDGE_INTERVAL)
    this.#timer = setTimeout(() => this.#hedge(), Math.max(hedgeDelay, interval)).unref()
  }

  #hedge(): void {
    const isOverdue = performance.now() - this.#startedAt >= STALL_TIMEOUT
    // With a wide window, a request waits behind the earlier ones even at a fast source, so hedging waits until that
    // source stalls or the request is overdue.
    const isQueued = [...this.#pending.keys()].some((source) => source.isExpected && !source.isStalled)
    if (isQueued && !isOverdue) return this.#scheduleHedge()
    const isExpected = [...this.#pending.keys()].some((source) => source.isExpected)
    let budget = 2 ** this.#hedges++
    const unasked: Source[] = []
    for (const source of this.#unasked) {
      // If our own link is the bottleneck, no source has spare capacity, and duplicates would only add to the load.
      const isUseful = source.hasCapacity(this.#startedAt) || (!isExpected && source.isPreferred)
      if (budget > 0 && isUseful && source.isAvailable) {
        budget -= this.#init.reputation.hedgeCost(source.id)
        void this.#ask(source)
      } else unasked.push(source)
    }
    this.#unasked = unasked
    const mayFallBack = (source: Source): boolean => !source.isExpected || (isOverdue && source.beginProbe(this))
    if ([...this.#pending.keys()].every(mayFallBack)) this.#reportSlow()
    this.#scheduleHedge()
  }

  #reportSlow(): void {
    if (this.#slowAt !== undefined) return
    this.#slowAt = performance.now()
    this.#init.onSlow()
  }

  /**
   * Demotes the sources that have had a head start, unless they kept sending. If our own link is the bottleneck, any
   * new request overtakes their queue, and a demotion would have all its blocks fetched twice.
   */
  #demoteAskedBefore(time: number): void {
    const { reputation, hedgeDelay } = this.#init
    for (const [{ id, client }, askedAt] of this.#pending) {
      if (time - askedAt > hedgeDelay / 2 && !client.hasReceived(time)) reputation.demote(id)
    }
  }
}
