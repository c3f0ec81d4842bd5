/**
 * @packageDocumentation
 *
 * Metrics of the peers of a cluster. Each peer publishes its own metrics by pubsub, keeps the metrics of the others
 * while they are valid, and raises an alert when one expires. The format and the rules match the Go release v1.1.6.
 *
 * @example
 * const metrics = monitor({ pingInterval: 15_000 })({ logger, peerId, pubsub: net.pubsub, ping, informers })
 * await startAll([net, metrics])
 * for (const { peer, value } of metrics.latest('freespace')) console.log(peer, value)
 * metrics.on('alert', ({ name, peer }) => console.log(`${name} of ${peer} has expired`))
 */
import type { Monitor, MonitorComponents, MonitorInit } from './interface.ts'
import { MetricsMonitor } from './metrics-monitor.ts'

export { DEFAULT_PING_INTERVAL, pingTtl } from './defaults.ts'
export { FailureDetector } from './failure-detector.ts'
export type * from './interface.ts'
export { decodeMetric, encodeMetric, METRICS_TOPIC } from './metric-message.ts'
export { isUsable, MetricStore } from './metric-store.ts'

/** Creates the monitor of a peer. */
export function monitor(init: MonitorInit = {}): (components: MonitorComponents) => Monitor {
  return (components) => new MetricsMonitor(components, init)
}
