import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import type { Informer, Reading } from '../informer/interface.ts'

/** Options of {@link metricPublisher}. */
export interface MetricPublisherInit {
  log: Logger
  /** Milliseconds after the full interval, by the clock that all peers share, at which this peer measures. */
  offset(): number
  /** Does not wait until the reading is sent, so that it holds up no measurement. */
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

/** Milliseconds until the offset after a multiple of the interval, which may be a tenth longer than the interval. */
function untilNextMultiple(interval: number, offset: number): number {
  const sinceLast = (Date.now() - offset) % interval
  // A timer that fired a little early must not fire twice.
  return (sinceLast > 0.9 * interval ? 2 : 1) * interval - sinceLast
}
