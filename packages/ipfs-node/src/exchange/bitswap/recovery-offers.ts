import type { CID } from 'multiformats/cid'
import type { CodedPlace } from '../../pins/coded-blocks.ts'
import type { Recovery } from '../recovery.ts'
import { ShardMarks } from '../shard-marks.ts'
import { MAX_RECOVERY_DELAY, MAX_RECOVERED, RECOVERY_DELAY, RECOVERY_RETRY_DELAY } from './defaults.ts'
import type { WantKind } from './message.ts'

/** Recovery on behalf of one peer. */
export type PeerRecovery = Pick<Recovery, 'find' | 'isLost' | 'get'>

/** Response to a want: `have`, `pending` if the block will be sent once recovered, or `dont-have`. */
export type Offer = 'have' | 'pending' | 'dont-have'

/**
 * Offers missing blocks of erasure-coded pins to one peer. Peers that store them are faster, so blocks of a shard are
 * only offered if the shard is lost, or if the peer did not receive one of them in time.
 */
export class RecoveryOffers {
  readonly #recovery: PeerRecovery
  readonly #respondAgain: (key: string) => boolean
  /** Shards that the peer cannot get from others. */
  readonly #unreachable = new ShardMarks()
  /** Blocks that other peers should send, with the time of the want. */
  readonly #leftToOthers = new Map<string, { place: CodedPlace; since: number }>()
  readonly #queue = new Map<string, { place: CodedPlace; cid: CID }>()
  #recovering = 0
  #lastProgress = 0
  #timer: NodeJS.Timeout | undefined

  /** @param respondAgain - responds to a want again. Returns false if the peer does not want the block any more */
  constructor(recovery: PeerRecovery, respondAgain: (key: string) => boolean) {
    this.#recovery = recovery
    this.#respondAgain = respondAgain
  }

  /** Chooses the response to a want for a block that is not stored. */
  async offer(key: string, cid: CID, kind: WantKind): Promise<Offer> {
    const place = await this.#recovery.find(cid)
    if (place === undefined) return 'dont-have'
    if (!this.#recovery.isLost(place) && !this.#unreachable.has(place)) {
      this.#leaveToOthers(key, place, this.#leftToOthers.get(key)?.since ?? performance.now())
      return 'dont-have'
    }
    if (kind === 'have') return 'have'
    this.#queue.set(key, { place, cid })
    if (this.#recovering < MAX_RECOVERED) void this.#recoverQueued()
    return 'pending'
  }

  /** Call when the peer withdraws a want, which mostly means that it has received the block. */
  cancel(key: string): void {
    this.#queue.delete(key)
    if (this.#leftToOthers.delete(key)) this.#lastProgress = performance.now()
  }

  clear(): void {
    this.#queue.clear()
    this.#leftToOthers.clear()
  }

  #leaveToOthers(key: string, place: CodedPlace, since: number): void {
    this.#leftToOthers.set(key, { place, since })
    this.#timer ??= setTimeout(() => this.#checkProgress(), RECOVERY_DELAY).unref()
  }

  /** Offers blocks that the peer has not received in time. While some arrive, it may just have a slow connection. */
  #checkProgress(): void {
    const now = performance.now()
    const delay = now - this.#lastProgress < RECOVERY_DELAY ? MAX_RECOVERY_DELAY : RECOVERY_DELAY
    for (const [key, { place, since }] of this.#leftToOthers) {
      if (now - since < delay) continue
      this.#leftToOthers.delete(key)
      if (this.#respondAgain(key)) this.#unreachable.add(place)
    }
    this.#timer =
      this.#leftToOthers.size > 0 ? setTimeout(() => this.#checkProgress(), RECOVERY_DELAY).unref() : undefined
  }

  async #recoverQueued(): Promise<void> {
    this.#recovering++
    for (const [key, { cid, place }] of this.#queue) {
      this.#queue.delete(key)
      if ((await this.#recovery.get(cid, place)) !== undefined) this.#respondAgain(key)
      else this.#leaveToOthers(key, place, performance.now() + RECOVERY_RETRY_DELAY)
    }
    this.#recovering--
  }
}
