import { compareText, WorkerStatus } from '@ipfs-cluster/api'
import type { Time } from '@ipfs-cluster/api'
import { messageOf, withTimeout, WorkerStats } from '@ipfs-cluster/runtime'
import type { Metrics, WorkerRegistry } from '@ipfs-cluster/runtime'
import type { IpfsNodeProcess } from './ipfs-node.ts'
import { STATS_TIMEOUT } from './node-link.ts'

type ReadWorkers = () => Promise<WorkerStatus[]>
type EmbeddedNode = Pick<IpfsNodeProcess, 'call'>

/**
 * Creates a function that lists the workers of this process and of the embedded node, sorted by name. While the node
 * does not respond, its workers are missing, and the worker `node-status` reports the error.
 */
export function workerReader(workers: WorkerRegistry, node: EmbeddedNode | undefined): ReadWorkers {
  if (node === undefined) return async () => workers.list()
  const stats = workers.collect(() => new WorkerStats('node-status'))
  stats.start()
  // Concurrent readers, such as the metric families of one scrape, share a call.
  let pending: Promise<WorkerStatus[]> | undefined
  return async () => {
    pending ??= stats
      .record(() => nodeWorkers(node))
      .catch(() => [])
      .finally(() => (pending = undefined))
    return [...(await pending), ...workers.list()].sort((a, b) => compareText(a.name, b.name))
  }
}

async function nodeWorkers(node: EmbeddedNode): Promise<WorkerStatus[]> {
  try {
    const texts = await node.call('workers', undefined, { signal: withTimeout(STATS_TIMEOUT) })
    return texts
      .map((text) => WorkerStatus.fromJSON(JSON.parse(text)))
      .map((each) => ({ ...each, name: `node-${each.name}` }))
  } catch (cause) {
    throw new Error(
      `cannot list the workers of the embedded IPFS node: ${messageOf(cause)}. Check the log of the peer`,
      { cause }
    )
  }
}

/** Reads the workers at each scrape. */
export function registerWorkerMetrics(metrics: Metrics, read: ReadWorkers): void {
  const register = (kind: 'Metric' | 'Counter', name: string, valueOf: (worker: WorkerStatus) => number): void =>
    metrics[`register${kind}Group`](name, {
      calculate: async () => Object.fromEntries((await read()).map((worker) => [worker.name, valueOf(worker)]))
    })
  register('Metric', 'ipfscluster_worker_queue_length', ({ queued }) => queued)
  register('Metric', 'ipfscluster_worker_failing', ({ failing }) => failing)
  register('Counter', 'ipfscluster_worker_runs_total', ({ runs }) => runs)
  register('Counter', 'ipfscluster_worker_errors_total', ({ errors }) => errors)
  register('Metric', 'ipfscluster_worker_last_run_timestamp_seconds', ({ lastRun }) => unixSeconds(lastRun))
  register('Metric', 'ipfscluster_worker_last_error_timestamp_seconds', ({ lastErrorAt }) => unixSeconds(lastErrorAt))
}

function unixSeconds(time: Time): number {
  return time.isZero ? 0 : Number(time.toUnixNanoseconds()) / 1e9
}
