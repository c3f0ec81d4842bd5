import type { PeerId } from '@ipfs-cluster/api'
import { sizeOf } from '@ipfs-cluster/dag'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { BlockSink } from '../../content/import/interface.ts'
import type { FreeSpace, Reserved } from '../../allocation/allocator/index.ts'
import type { Block } from '../../ipfs/interface.ts'
import { HINT_CREDIT, HINT_WINDOW, RESERVE_STEP } from './defaults.ts'

/**
 * Reserves disk space for the bytes of an upload. A size hint may be false, so the rest of it is reserved only in
 * proportion to the bytes that have arrived recently.
 */
export class ReservingSink implements BlockSink {
  readonly allocations: readonly PeerId[]
  readonly failed: AbortSignal
  readonly #sink: BlockSink
  readonly #free: FreeSpace
  readonly #endClaim: () => void
  readonly #openedAt = performance.now()
  #expected: number
  #unreserved = 0
  /** Bytes that have arrived in the current time window and in the one before. */
  #recent = { window: 0, current: 0, previous: 0 }

  /** @param hint - bytes that the client has announced */
  constructor(sink: BlockSink, free: FreeSpace, hint = 0) {
    this.allocations = sink.allocations
    this.failed = sink.failed
    this.#sink = sink
    this.#free = free
    this.#expected = hint
    this.#endClaim = hint > 0 ? free.claim({ peers: sink.allocations, remaining: () => this.#remaining() }) : () => {}
  }

  get partialFailure(): Error | undefined {
    return this.#sink.partialFailure
  }

  put(block: Block): Promise<void> | undefined {
    this.#unreserved += sizeOf(block)
    if (this.#unreserved >= RESERVE_STEP) this.#reserve()
    return this.#sink.put(block)
  }

  close(options?: AbortOptions): Promise<void> {
    this.#reserve()
    this.#endClaim()
    return this.#sink.close(options)
  }

  abort(reason: unknown): void {
    this.#endClaim()
    this.#sink.abort(reason)
  }

  #reserve(): void {
    const bytes = this.#unreserved
    this.#unreserved = 0
    this.#expected = Math.max(0, this.#expected - bytes)
    this.#advance()
    this.#recent.current += bytes
    this.#free.reserve(this.allocations, { firm: bytes })
  }

  #remaining(): Reserved {
    this.#advance()
    const { window, current, previous } = this.#recent
    const firm = Math.min(this.#expected, HINT_CREDIT * (current + previous))
    // Uploads that start together should choose different peers.
    return { firm, estimated: window === 0 ? this.#expected - firm : 0 }
  }

  #advance(): void {
    const window = Math.floor((performance.now() - this.#openedAt) / HINT_WINDOW)
    const steps = window - this.#recent.window
    if (steps > 0) this.#recent = { window, current: 0, previous: steps === 1 ? this.#recent.current : 0 }
  }
}
