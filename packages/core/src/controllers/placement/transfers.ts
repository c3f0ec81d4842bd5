import { isHeld } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { abortable, TaskLimiter } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pLimit from 'p-limit'
import { estimatedSize } from '../../allocation/allocator/index.ts'
import { keyOfCid } from '../../state/cid-key.ts'
import type { CidKey } from '../../state/cid-key.ts'
import {
  DEFAULT_CONCURRENCY,
  MAX_PARALLEL_PINS,
  MAX_TRANSFER_PAUSE,
  MAX_TRANSFERS,
  MIN_TRANSFER_RATE,
  STALL_TIMEOUT
} from './defaults.ts'
import type { RepairComponents } from './interface.ts'

/** A replica that a peer is expected to fetch. */
export interface Transfer {
  readonly cid: CID
  readonly to: PeerId
  readonly bytes: number
  /** The start time, on the clock of `performance.now`. */
  readonly since: number
}

type TransfersComponents = Pick<RepairComponents, 'consensus' | 'sizes' | 'space' | 'statusOn'>

/** Enforces `repair.concurrency` and `repair.max_bytes` for the moves that this peer starts. */
export class Transfers {
  readonly #components: TransfersComponents
  readonly #maxBytes: number
  /** The running transfers, each with the time of its next check. */
  readonly #running = new Map<Transfer, number>()
  /** Bytes of the pins that were admitted, but have no new peers yet. */
  readonly #admitted = new Map<CidKey, number>()
  /** Admits in order, so that small pins cannot starve a large one. */
  readonly #inOrder = pLimit(1)
  #released = Promise.withResolvers<void>()
  #bytes = 0
  readonly #concurrency: number
  /** Keys of the pins that count toward the concurrency, each with the time at which it took its slot. */
  readonly #slots = new Map<string, number>()
  readonly #slotsInOrder = pLimit(1)

  /** @param maxBytes - 0 for no limit */
  constructor(components: TransfersComponents, maxBytes = 0, concurrency: number = DEFAULT_CONCURRENCY) {
    this.#concurrency = concurrency
    this.#components = components
    this.#maxBytes = maxBytes
  }

  /** Bytes that count toward the limit; undefined without a limit. */
  get bytes(): number | undefined {
    return this.#maxBytes === 0 ? undefined : this.#bytes
  }

  /**
   * Waits until another pin can be reallocated. The pin keeps its slot until {@link freeSlot}, or until it has stalled.
   */
  async takeSlot(key: string, options: AbortOptions): Promise<void> {
    if (this.#slots.has(key)) return
    await this.#slotsInOrder(async () => {
      while (this.#slots.size >= this.#concurrency) await abortable(this.#released.promise, options)
      this.#slots.set(key, performance.now())
    })
  }

  freeSlot(key: string): void {
    if (this.#slots.delete(key)) this.#release(0)
  }

  /** Waits until that many new replicas of a pin fit. The caller must then call {@link endAdmission}. */
  async admit(pin: Pin, replicas: number, options: AbortOptions): Promise<void> {
    if (this.#maxBytes === 0) return
    await this.#inOrder(async () => {
      const bytes = replicas * (await estimatedSize(this.#components.sizes, pin, options))
      while (!this.#take(pin.cid, bytes)) await abortable(this.#released.promise, options)
    })
  }

  /** Like {@link admit} for one replica, but returns false instead of waiting. Pins that wait have priority. */
  async tryAdmit(cid: CID, options: AbortOptions): Promise<boolean> {
    const { consensus, sizes } = this.#components
    const pin = this.#maxBytes === 0 ? undefined : await consensus.state.get(cid, options)
    if (pin === undefined) return true
    const bytes = await estimatedSize(sizes, pin, options)
    return this.#inOrder.activeCount === 0 && this.#take(cid, bytes)
  }

  /** Releases the admitted bytes of a pin that {@link track} has not taken over. */
  endAdmission(cid: CID): void {
    const bytes = this.#admitted.get(keyOfCid(cid))
    if (bytes === undefined) return
    this.#admitted.delete(keyOfCid(cid))
    this.#release(bytes)
  }

  /** Reserves disk space for new replicas, and counts them until they are fetched, even if they were not admitted. */
  async track(pin: Pin, peers: readonly PeerId[], options: AbortOptions): Promise<void> {
    await this.#components.space.reserve(pin, peers, options)
    if (this.#maxBytes === 0) return
    const bytes = await estimatedSize(this.#components.sizes, pin, options)
    const since = performance.now()
    for (const to of peers) this.#running.set({ cid: pin.cid, to, bytes, since }, since)
    this.#bytes += bytes * peers.length
    this.endAdmission(pin.cid)
  }

  /**
   * Releases the transfers that have ended. Checks each transfer less often as it ages. Must not be called
   * concurrently.
   */
  async recheck(options: AbortOptions): Promise<void> {
    const limiter = new TaskLimiter(MAX_PARALLEL_PINS)
    const now = performance.now()
    for (const [key, since] of this.#slots) if (now - since > STALL_TIMEOUT) this.freeSlot(key)
    for (const [transfer, dueAt] of [...this.#running]) {
      if (dueAt > now) continue
      this.#running.set(transfer, now + Math.min((now - transfer.since) / 4, MAX_TRANSFER_PAUSE))
      await limiter.add(() => this.#check(transfer, options), options)
    }
    await limiter.idle()
  }

  async #check(transfer: Transfer, options: AbortOptions): Promise<void> {
    const pin = await this.#components.consensus.state.get(transfer.cid, options).catch(() => undefined)
    const isAllocated = pin?.allocations?.includes(transfer.to) === true
    if (isAllocated && (await isFetching(this.#components, transfer, options))) return
    this.#running.delete(transfer)
    this.#release(transfer.bytes)
  }

  /** Admits the bytes of a pin if they fit. A pin that is larger than the limit moves alone. */
  #take(cid: CID, bytes: number): boolean {
    if (this.#running.size >= MAX_TRANSFERS || this.#admitted.has(keyOfCid(cid))) return false
    if (this.#bytes > 0 && this.#bytes + bytes > this.#maxBytes) return false
    this.#admitted.set(keyOfCid(cid), bytes)
    this.#bytes += bytes
    return true
  }

  #release(bytes: number): void {
    this.#bytes -= bytes
    this.#released.resolve()
    this.#released = Promise.withResolvers()
  }
}

/**
 * False once a transfer has succeeded, failed or stalled. A peer that reports a fetch gets more time for a larger pin.
 */
export async function isFetching(
  components: Pick<RepairComponents, 'statusOn'>,
  { cid, to, bytes, since }: Transfer,
  options: AbortOptions
): Promise<boolean> {
  const { status = 'undefined' } = (await components.statusOn(to, cid, options).catch(() => undefined)) ?? {}
  if (status === 'pin_error' || isHeld({ status })) return false
  const extension = status === 'pinning' || status === 'pin_queued' ? bytes / MIN_TRANSFER_RATE : 0
  return performance.now() - since <= STALL_TIMEOUT + extension
}
