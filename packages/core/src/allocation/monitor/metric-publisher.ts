import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import type { Informer, Reading } from '../informer/interface.ts'

/** Options of {@link metricPublisher}. */
export interface MetricPublisherInit {
  log: Logger
  /** Returns the milliseconds after each multiple of the interval, in wall-clock time, at which this peer measures. */
  offset(): number
  /** Publishes a reading without waiting until it is sent, so that no measurement is delayed. */
  publish(reading: Reading, ttl: number): void
}

/**
 * Publishes the readings of an informer, twice within their validity; sooner after a failure. Informers with the same
 * validity measure at the same time, so that their metrics can be sent together.
 */
export function metricPublisher(informer: Informer, { log, ...init }: MetricPublisherInit): RepeatingTask {
  const { name, ttl } = informer
  let hasFailed = false
  return new RepeatingTask({
    name: `metric-${name}`,
    get interval() {
      return untilNextMultiple(hasFailed ? ttl / 4 : ttl / 2, init.offset())
    },
    run: async (signal) => {
      hasFailed = true
      for (const reading of await informer.read({ signal })) init.publish(reading, ttl)
      hasFailed = false
    },
    onError: (err) => log.warn(`${name} could not be measured: ${messageOf(err)}`)
  })
}

/**
 * Returns the milliseconds until the next multiple of `interval` plus `offset`. The result may exceed the interval by a
 * tenth.
 */
function untilNextMultiple(interval: number, offset: number): number {
  const sinceLast = (Date.now() - offset) % interval
  // A timer that fired a little early must not fire twice, so a multiple that is about to come is skipped.
  return (sinceLast > 0.9 * interval ? 2 : 1) * interval - sinceLast
}
