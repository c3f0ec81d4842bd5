import { Alert, Bandwidth, BandwidthByProtocol, ConnectGraph, GlobalRepoGc, Metric, stringify } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core/peer'
import { document, empty } from '../../reply/reply.ts'
import { failure, restErrorBody } from '../../reply/failure.ts'
import type { Route } from '../../routing/route.ts'
import { localFlag, metricNameParameter } from '../parameters.ts'
import { clusterRoute, FAILED } from '../route.ts'
import * as schemas from '../openapi/schemas.ts'

/** Routes about the health of the peers and their IPFS nodes. */
export const healthRoutes: readonly Route<Cluster>[] = [
  clusterRoute({
    name: 'healthReady',
    method: 'GET',
    path: '/health/ready',
    isExtension: true,
    isOpen: true,
    summary: 'Readiness probe; needs no credentials',
    responses: [{ status: 204, doc: 'The peer is ready, and has all changes that others made while it was down' }],
    errors: { 503: 'The peer is not ready; the message has the reason' },
    handle: (cluster) => {
      const waitingFor = cluster.waitingFor()
      return waitingFor === undefined ? empty() : failure(restErrorBody, 503, `not ready: waiting for ${waitingFor}`)
    }
  }),
  clusterRoute({
    name: 'repoGC',
    method: 'POST',
    path: '/ipfs/gc',
    summary: 'Collects garbage on the IPFS nodes',
    query: { local: localFlag },
    responses: [
      { status: 200, doc: 'The removed blocks by peer; a peer that failed has `error` set', type: GlobalRepoGc }
    ],
    errors: { 500: `${FAILED}; with \`local=true\` only` },
    handle: async (cluster, { local }, { signal }) => {
      if (!local) return document(GlobalRepoGc.toText(await cluster.members.repoGc({ signal })))
      const collected = await cluster.local.repoGc({ signal })
      return document(GlobalRepoGc.toText({ peerMap: { [collected.peer]: collected } }))
    }
  }),
  clusterRoute({
    name: 'connectionGraph',
    method: 'GET',
    path: '/health/graph',
    summary: 'Shows the connections between peers and IPFS nodes',
    responses: [{ status: 200, doc: 'The connections', type: ConnectGraph }],
    errors: { 500: FAILED },
    handle: async (cluster, _values, { signal }) =>
      document(ConnectGraph.toText(await cluster.members.connectGraph({ signal })))
  }),
  clusterRoute({
    name: 'alerts',
    method: 'GET',
    path: '/health/alerts',
    summary: 'Lists expired metrics, and peer IDs that two peers use, newest first',
    responses: [{ status: 200, doc: 'The alerts', type: Alert, form: 'list' }],
    errors: {},
    handle: (cluster) => document(stringify(cluster.metrics.alerts().map(Alert.toJSON)))
  }),
  clusterRoute({
    name: 'bandwidthByProtocol',
    method: 'GET',
    path: '/health/bandwidth',
    summary: 'Shows the traffic of this peer by protocol; the empty name is traffic without one',
    responses: [{ status: 200, doc: 'The traffic', type: Bandwidth, form: 'map' }],
    errors: {},
    handle: (cluster) => document(BandwidthByProtocol.toText(cluster.local.bandwidthByProtocol()))
  }),
  clusterRoute({
    name: 'metrics',
    method: 'GET',
    path: '/monitor/metrics/{name}',
    summary: 'Lists the latest value of a metric for each peer',
    params: { name: metricNameParameter },
    responses: [{ status: 200, doc: 'The metrics; none for an unknown name', type: Metric, form: 'list' }],
    errors: {},
    handle: (cluster, { name }) => document(stringify(cluster.metrics.latest(name).map(Metric.toJSON)))
  }),
  clusterRoute({
    name: 'metricNames',
    method: 'GET',
    path: '/monitor/metrics',
    summary: 'Lists the names of all metrics',
    responses: [{ status: 200, doc: 'The names', type: schemas.text, form: 'list' }],
    errors: {},
    handle: (cluster) => document(stringify(cluster.metrics.names()))
  })
]
