import type { Stream } from '@libp2p/interface'
import type { CID } from 'multiformats/cid'
import { Rank } from '../../network/members.ts'
import { HEDGE_DELAY, STALL_TIMEOUT } from '../../network/hedging.ts'
import type { Reputation } from '../../network/reputation.ts'
import type { MemoryAccount } from '../../network/stream-memory.ts'
import { BlockClient, PeerBusyError, ProtocolError } from './block-client.ts'
import { BUSY_BACKOFF, PROBE_PAUSE } from './defaults.ts'

export interface SourceComponents {
  /** Opens a stream to the node. */
  open: () => Promise<Stream>
  reputation: Reputation
  memory: MemoryAccount
}

/** A connected node that supports the protocol, with its state as a source of blocks. */
export class Source {
  readonly id: string
  readonly client: BlockClient
  /** True if the node lacked the last block requested from it. */
  missedLast = false
  readonly #reputation: Reputation
  #busyUntil = -Infinity
  #probe: { request: object; startedAt: number } | undefined
  #nextProbeAt = -Infinity

  constructor(id: string, { open, reputation, memory }: SourceComponents) {
    this.id = id
    this.#reputation = reputation
    const onFailure = (err: Error): void => {
      if (err instanceof PeerBusyError) this.#busyUntil = performance.now() + BUSY_BACKOFF
      else reputation.onFailure(id, err.message, err instanceof ProtocolError)
    }
    this.client = new BlockClient(open, { onFailure, memory })
  }

  get isAvailable(): boolean {
    return performance.now() >= this.#busyUntil && !this.#reputation.isInBackoff(this.id)
  }

  get isPreferred(): boolean {
    return this.#reputation.isPreferred(this.id)
  }

  get isStalled(): boolean {
    return this.client.stalledFor > HEDGE_DELAY
  }

  /** True if the node's response is worth waiting for before a block is fetched in another way. */
  get isExpected(): boolean {
    return (
      this.isPreferred || (this.#reputation.rankOf(this.id) === Rank.TRUSTED && this.client.stalledFor < STALL_TIMEOUT)
    )
  }

  /** True if the node's response is not worth even a short wait. */
  get isUnlikely(): boolean {
    return !this.isExpected && (this.missedLast || this.isStalled)
  }

  /** True if the node is idle, or would respond to one more want in half of the time that has passed since `since`. */
  hasCapacity(since: number): boolean {
    const { pending } = this.client
    return pending === 0 ? !this.isStalled : this.client.hasResponded(2 * pending, since)
  }

  /**
   * Lets one overdue request at a time try another way. That detects a source that is slow on purpose, without fetching
   * all blocks twice over a slow link.
   *
   * @returns false if another request is probing, or has recently
   */
  beginProbe(request: object): boolean {
    const now = performance.now()
    if (now >= this.#nextProbeAt) this.#probe ??= { request, startedAt: now }
    return this.#probe?.request === request
  }

  endProbe(request: object): void {
    if (this.#probe?.request !== request) return
    const now = performance.now()
    this.#nextProbeAt = now + Math.min(PROBE_PAUSE.factor * (now - this.#probe.startedAt), PROBE_PAUSE.max)
    this.#probe = undefined
  }

  /** Call when the node has disconnected. Running requests skip it, as they would dial it again. */
  close(): void {
    this.#busyUntil = Infinity
    this.client.close()
  }

  /** Never rejects. @returns verified bytes, or undefined if the node lacks the block or fails */
  async request(cid: CID, signal: AbortSignal): Promise<Uint8Array | undefined> {
    try {
      const bytes = await this.client.request(cid, signal)
      this.missedLast = bytes === undefined
      return bytes
    } catch {
      // The client reports failures to `onFailure`, also those after the signal has aborted.
      return undefined
    }
  }
}
