import {
  ACTIONS,
  Alert,
  Bandwidth,
  BandwidthByProtocol,
  ConnectGraph,
  FRAMED_STREAM_TYPE,
  GlobalRepoGc,
  Metric,
  stringify,
  WorkerStatus
} from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { document, empty } from '../../reply/reply.ts'
import { failure, refused, restErrorBody } from '../../reply/failure.ts'
import type { Route } from '../../routing/route.ts'
import { localFlag, metricNameParameter } from '../parameters.ts'
import { clusterRoute, FAILED } from '../route.ts'
import * as schemas from '../openapi/schemas.ts'
import { gcReply } from '../gc-reply.ts'

/** Routes about the health of the peers and their IPFS nodes. */
export const healthRoutes: readonly Route<Cluster>[] = [
  clusterRoute({
    name: 'healthReady',
    method: 'GET',
    path: '/health/ready',
    access: 'public',
    supportsHead: true,
    isExtension: true,
    summary: 'Readiness probe. Requires no credentials',
    responses: [{ status: 204, doc: 'The peer has started and caught up with the pinset' }],
    errors: { 503: 'The peer is not ready. The error message explains why' },
    handle: (cluster) => {
      const waitingFor = cluster.waitingFor()
      return waitingFor === undefined
        ? empty()
        : failure(restErrorBody, refused('ERR_NOT_READY', `not ready: waiting for ${waitingFor}`))
    }
  }),
  clusterRoute({
    name: 'repoGC',
    method: 'POST',
    path: '/ipfs/gc',
    access: ACTIONS['repo-gc'],
    summary: 'Runs garbage collection on the IPFS nodes',
    query: { local: localFlag },
    responses: [
      {
        status: 200,
        doc:
          'The removed blocks, grouped by peer. If collection failed on a peer, its `error` field is set. ' +
          'If you accept a framed stream, a large result arrives in several documents',
        type: GlobalRepoGc
      }
    ],
    errors: { 500: `${FAILED}. Returned only with \`local=true\`` },
    handle: (cluster, { local }, { signal, raw }) =>
      gcReply(
        (local ? cluster.local : cluster.members).repoGc({ signal }),
        raw.headers.accept?.includes(FRAMED_STREAM_TYPE) === true
      )
  }),
  clusterRoute({
    name: 'connectionGraph',
    method: 'GET',
    path: '/health/graph',
    access: 'cluster:read',
    summary: 'Returns the connections between peers and between their IPFS nodes',
    responses: [{ status: 200, doc: 'The connections', type: ConnectGraph }],
    errors: { 500: FAILED },
    handle: async (cluster, _values, { signal }) =>
      document(ConnectGraph.toText(await cluster.members.connectGraph({ signal })))
  }),
  clusterRoute({
    name: 'alerts',
    method: 'GET',
    path: '/health/alerts',
    access: 'cluster:read',
    summary: 'Lists alerts about expired metrics and duplicate peer IDs, newest first',
    responses: [{ status: 200, doc: 'The alerts', type: Alert, form: 'list' }],
    errors: {},
    handle: (cluster) => document(stringify(cluster.metrics.alerts().map(Alert.toJSON)))
  }),
  clusterRoute({
    name: 'bandwidthByProtocol',
    method: 'GET',
    path: '/health/bandwidth',
    access: 'cluster:read',
    summary:
      'Returns the network traffic of this peer by protocol. Traffic that belongs to no protocol is listed under ' +
      'the key `""`',
    responses: [{ status: 200, doc: 'The traffic statistics', type: Bandwidth, form: 'map' }],
    errors: {},
    handle: (cluster) => document(BandwidthByProtocol.toText(cluster.local.bandwidthByProtocol()))
  }),
  clusterRoute({
    name: 'metrics',
    method: 'GET',
    path: '/monitor/metrics/{name}',
    access: 'cluster:read',
    summary: 'Lists the latest value of a metric for each peer',
    params: { name: metricNameParameter },
    responses: [
      { status: 200, doc: 'The metric values. The list is empty if the name is unknown', type: Metric, form: 'list' }
    ],
    errors: {},
    handle: (cluster, { name }) => document(stringify(cluster.metrics.latest(name).map(Metric.toJSON)))
  }),
  clusterRoute({
    name: 'metricNames',
    method: 'GET',
    path: '/monitor/metrics',
    access: 'cluster:read',
    summary: 'Lists the names of the metrics that peers publish to each other',
    responses: [{ status: 200, doc: 'The metric names', type: schemas.text, form: 'list' }],
    errors: {},
    handle: (cluster) => document(stringify(cluster.metrics.names()))
  })
]

/** Returns the background workers of a peer, including those in other processes, sorted by name. */
export type ReadWorkers = () => Promise<readonly WorkerStatus[]>

/**
 * Route that lists the workers. It requires the same permission as the log, because errors contain paths, addresses and
 * the CIDs of any user.
 */
export function workersRoute(read: ReadWorkers | undefined): Route<Cluster> {
  return clusterRoute({
    name: 'healthWorkers',
    method: 'GET',
    path: '/health/workers',
    access: 'logs:read',
    isExtension: true,
    summary: 'Lists the background workers of this peer and of its embedded IPFS node',
    responses: [{ status: 200, doc: 'The workers, sorted by name', type: WorkerStatus, form: 'list' }],
    errors: {},
    handle: async ({ local }) => document(stringify(((await read?.()) ?? local.workers()).map(WorkerStatus.toJSON)))
  })
}
