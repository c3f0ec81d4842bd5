import type { TrackerStatus } from '@ipfs-cluster/api'
import { Time } from '@ipfs-cluster/api'
import { pauseAfterScan } from '@ipfs-cluster/runtime'
import type { StatusCounts } from '../interface.ts'
import type { OperationCounts } from '../queue/operations.ts'
import { STATUSES } from '../queue/operation.ts'

/** Statuses that a settled pin can have besides `pinned`. */
const UNPINNED_STATUSES = ['remote', 'sharded', 'unexpectedly_unpinned', 'cluster_error'] as const

/** Minimum milliseconds for which the counts stay valid, even if the pinset changes. */
const FRESHNESS = 10_000

/** Counts of one listing. */
export interface Tally {
  add(status: TrackerStatus): void
  /** Replaces the previous counts. Call it if the listing covered the whole pinset. */
  done(): void
  /** Closes the tally. Call it whether or not the listing has succeeded. */
  end(): void
}

/**
 * Number of settled pins by status, taken from every listing that compares the whole pinset, so that counting needs no
 * comparison of its own. The remaining pins are pinned.
 */
export class SettledCounts {
  #unpinned = new Map<TrackerStatus, number>()
  readonly #tallies = new Set<Map<TrackerStatus, number>>()
  #comparedAt = Time.ZERO
  #freshness = FRESHNESS
  /** Number of changed pins that may not be pinned here. `#knownChanges` is the part that the counts include. */
  #changes = 0
  #knownChanges = 0

  /** Estimated number of pins that are missing from the IPFS node and have no operation. */
  get missing(): number {
    return this.#unpinned.get('unexpectedly_unpinned') ?? 0
  }

  /** Records a change of a pin that may not be pinned here. */
  onChange(): void {
    this.#changes++
  }

  /** True if the pinset should be compared again: the pinset has changed, and the last comparison is not recent. */
  isOutdated(now: Time): boolean {
    if (this.#comparedAt.isZero) return true
    const age = now.toMilliseconds() - this.#comparedAt.toMilliseconds()
    return this.#changes !== this.#knownChanges && age >= this.#freshness
  }

  newTally(): Tally {
    const startedAt = Time.now()
    const changes = this.#changes
    const counted = new Map<TrackerStatus, number>()
    this.#tallies.add(counted)
    return {
      add: (status) => void counted.set(status, (counted.get(status) ?? 0) + 1),
      done: () => {
        this.#unpinned = counted
        this.#comparedAt = startedAt
        this.#freshness = pauseAfterScan(FRESHNESS, Time.now().toMilliseconds() - startedAt.toMilliseconds())
        this.#knownChanges = changes
      },
      end: () => void this.#tallies.delete(counted)
    }
  }

  /** Records that an unexpectedly unpinned pin is being pinned. */
  onRepin(): void {
    this.#add('unexpectedly_unpinned', -1)
  }

  /** Records a new pin that has no operation yet, and must not count as pinned. */
  onDeferred(): void {
    this.onChange()
    this.#add('unexpectedly_unpinned', 1)
  }

  /** Records a new pin that this peer does not store. It counts as remote until the next comparison, even if sharded. */
  onRemote(): void {
    this.#add('remote', 1)
  }

  #add(status: TrackerStatus, count: number): void {
    for (const counted of new Set([this.#unpinned, ...this.#tallies]))
      counted.set(status, Math.max(0, (counted.get(status) ?? 0) + count))
  }

  /**
   * Combines the settled counts with the active operations.
   *
   * @param total - number of pins in the pinset
   * @param isUnavailable - the IPFS node is unavailable, so the status of its pins is unknown
   * @param isCatchingUp - missing pins are about to be requested, and count as queued
   */
  combine(
    total: number,
    operations: Readonly<OperationCounts>,
    isUnavailable: boolean,
    isCatchingUp = false
  ): StatusCounts {
    const counts = new Map<TrackerStatus, number>()
    const add = (status: TrackerStatus, number: number): void => {
      if (number > 0) counts.set(status, (counts.get(status) ?? 0) + number)
    }
    for (const kind of ['pin', 'unpin'] as const) {
      const { queued, running, error } = operations[kind]
      add(isUnavailable ? STATUSES[kind].error : STATUSES[kind].queued, queued)
      add(STATUSES[kind].running, running)
      add(STATUSES[kind].error, error)
    }
    const { queued, running, error } = operations.pin
    let left = total - queued - running - error
    for (const status of UNPINNED_STATUSES) {
      const number = Math.min(Math.max(0, left), this.#unpinned.get(status) ?? 0)
      add(isCatchingUp && status === 'unexpectedly_unpinned' ? 'pin_queued' : status, number)
      left -= number
    }
    add(isUnavailable || this.#comparedAt.isZero ? 'cluster_error' : 'pinned', left)
    return { statuses: Object.fromEntries(counts), comparedAt: this.#comparedAt }
  }
}
