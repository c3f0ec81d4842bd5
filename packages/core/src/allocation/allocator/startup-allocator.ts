import { setTimeout as sleep } from 'node:timers/promises'
import type { PeerId } from '@ipfs-cluster/api'
import type { Startable } from '@ipfs-cluster/runtime'
import type { AllocationRequest, Allocator } from './index.ts'
import { isShortage } from './place.ts'
import type { AllocatorOptions } from './interface.ts'

/** Milliseconds after the start in which the metrics of other peers may not have arrived yet. */
const STARTUP_TIME = 10_000

/** Milliseconds between two attempts to allocate a pin. */
const RETRY_INTERVAL = 200

/**
 * Delays allocations after the start of this peer, when the metrics of other peers have not arrived yet: a pin without
 * enough peers waits for them, and fails only after a timeout.
 */
export class StartupAllocator implements Allocator, Startable {
  readonly explain?: NonNullable<Allocator['explain']>
  readonly #allocator: Allocator
  readonly #findOthers: () => Promise<boolean>
  #hasOthers: Promise<boolean> | undefined
  #endsAt = -Infinity

  /** @param findOthers - returns true if there are other peers to wait for; called once */
  constructor(allocator: Allocator, findOthers: () => Promise<boolean>) {
    this.#allocator = allocator
    this.#findOthers = findOthers
    if (allocator.explain !== undefined) this.explain = allocator.explain.bind(allocator)
  }

  afterStart(): void {
    this.#endsAt = performance.now() + STARTUP_TIME
  }

  async allocate(request: AllocationRequest, { renew, ...options }: AllocatorOptions = {}): Promise<PeerId[]> {
    for (let current = request; ; current = renew?.() ?? request) {
      try {
        return await this.#allocator.allocate(current, options)
      } catch (err) {
        if (!isShortage(err) || options.isTrial === true || performance.now() >= this.#endsAt) throw err
        this.#hasOthers ??= this.#findOthers()
        if (!(await this.#hasOthers)) throw err
      }
      await sleep(RETRY_INTERVAL, undefined, { ref: false, ...options })
    }
  }
}
