/**
 * @packageDocumentation
 *
 * Metrics of a peer for Prometheus: the declarations of all families, a registry for the instrumented components, and
 * the endpoint. Load it only if metrics are wanted; components take the registry as an optional component.
 *
 * @example
 * const metrics = new PrometheusMetrics()
 * const peer = createPeer({ ...init, metrics })
 * const parts = [new ProcessMetrics(metrics), new MetricsEndpoint(metrics, '/ip4/127.0.0.1/tcp/8888')]
 * await startAll(parts)
 */
export { MetricsEndpoint } from './endpoint.ts'
export { ProcessMetrics } from './process-metrics.ts'
export { PrometheusMetrics } from './prometheus-metrics.ts'
