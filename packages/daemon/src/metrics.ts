import { ExitError } from '@ipfs-cluster/cli-kit'
import type { ServiceConfig } from '@ipfs-cluster/config'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Metrics, Startable } from '@ipfs-cluster/runtime'
import { hintsFor } from './failure.ts'

/** The metrics of a peer. */
interface PeerMetrics {
  /** Registry in which components record their metrics. */
  readonly registry: Metrics
  /** The endpoint, and the metrics of the process. */
  readonly services: readonly Startable[]
}

/** Loads the metrics on demand, since most peers run without them. */
export async function loadMetrics({
  enableStats,
  prometheusEndpoint,
  allowedHosts
}: ServiceConfig['observations']['metrics']): Promise<PeerMetrics | undefined> {
  if (!enableStats) return undefined
  const { MetricsEndpoint, ProcessMetrics, PrometheusMetrics } = await import('@ipfs-cluster/metrics')
  const registry = new PrometheusMetrics()
  const endpoint = new MetricsEndpoint(registry, prometheusEndpoint, allowedHosts)
  return {
    registry,
    services: [{ start: () => startEndpoint(endpoint), stop: () => endpoint.stop() }, new ProcessMetrics(registry)]
  }
}

/** Fails with the message of the Go release, which scripts match. */
async function startEndpoint(endpoint: Startable): Promise<void> {
  try {
    await endpoint.start?.()
  } catch (cause) {
    const message = `Failed to run Prometheus /metrics endpoint: ${messageOf(cause)}`
    throw new ExitError(message, 1, { cause, hints: hintsFor(cause) })
  }
}
