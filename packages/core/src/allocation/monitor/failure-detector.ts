import type { Metric, PeerId } from '@ipfs-cluster/api'

/** Checks after which an expired metric is reported again. */
const REPEAT_AFTER = 300

/**
 * Detects metrics that expired without a successor, and reports each once. Never reads the clock: callers pass the
 * time.
 */
export class FailureDetector {
  /** The number of consecutive checks that found a metric expired, by peer and name. */
  #counts = new Map<string, number>()

  /**
   * Checks the newest metrics of all names and peers.
   *
   * @param now - Unix nanoseconds
   * @returns the metrics that have expired since the last check, or are due to be reported again
   */
  check(newest: Iterable<Metric>, now: bigint): Metric[] {
    const failed: Metric[] = []
    const counts = new Map<string, number>()
    for (const metric of newest) {
      if (!metric.valid || metric.expire > now) continue
      const key = keyOf(metric.name, metric.peer)
      const count = (this.#counts.get(key) ?? 0) + 1
      if (count === 1) failed.push(metric)
      if (count < REPEAT_AFTER) counts.set(key, count)
    }
    // Replacing the map drops the metrics that were renewed or removed.
    this.#counts = counts
    return failed
  }

  /** Records that a valid metric has arrived, so that its next expiry is reported. */
  reset(name: string, peer: PeerId): void {
    this.#counts.delete(keyOf(name, peer))
  }
}

function keyOf(name: string, peer: PeerId): string {
  return `${peer}/${name}`
}
