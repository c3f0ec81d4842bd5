import { abortable } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { RepairPlan } from '@ipfs-cluster/erasure'
import { compareUrgency } from '@ipfs-cluster/erasure'

interface WaitingRepair extends PromiseWithResolvers<void> {
  readonly plan: RepairPlan
}

/** Runs one repair at a time, the most urgent first. */
export class RepairQueue {
  readonly #waiting = new Set<WaitingRepair>()
  #isBusy = false

  /** Resolves when the repair is done. */
  async run(plan: RepairPlan, repair: () => Promise<void>, options: AbortOptions): Promise<void> {
    if (this.#isBusy) await this.#wait(plan, options)
    this.#isBusy = true
    try {
      await repair()
    } finally {
      this.#startNext()
    }
  }

  async #wait(plan: RepairPlan, options: AbortOptions): Promise<void> {
    const waiting = { plan, ...Promise.withResolvers<void>() }
    this.#waiting.add(waiting)
    try {
      await abortable(waiting.promise, options)
    } catch (err) {
      // If the repair was aborted after it had become the current one, hand over to the next repair.
      if (!this.#waiting.delete(waiting)) this.#startNext()
      throw err
    }
  }

  #startNext(): void {
    const [next] = [...this.#waiting].sort((a, b) => compareUrgency(a.plan, b.plan))
    this.#isBusy = next !== undefined
    if (next === undefined) return
    this.#waiting.delete(next)
    next.resolve()
  }
}
