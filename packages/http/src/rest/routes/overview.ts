import { getText, HealthCheck, Overview, parsePeerId, Safety, stringify } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core/peer'
import { parseArgument } from '../../routing/parse-argument.ts'
import { document } from '../../reply/reply.ts'
import type { QueryGroup, Route } from '../../routing/route.ts'
import { BAD_ARGUMENT, clusterRoute, FAILED } from '../route.ts'

const withoutPeers: QueryGroup<readonly PeerId[]> = {
  parameters: [
    { name: 'without', type: 'peer-id', list: true, doc: 'IDs of peers to treat as down, to simulate their failure' }
  ],
  read: (query) => {
    const text = getText(query, 'without')
    return text === ''
      ? []
      : text.split(',').map((id) => parseArgument('error decoding Peer ID', () => parsePeerId(id)))
  }
}

const byTag: QueryGroup<string | undefined> = {
  parameters: [{ name: 'by', type: 'string', doc: 'Name of a tag by which to group the peers, such as `region`' }],
  read: (query) => getText(query, 'by') || undefined
}

/** Routes that answer whether all is well. */
export const overviewRoutes: readonly Route<Cluster>[] = [
  clusterRoute({
    name: 'overview',
    method: 'GET',
    path: '/overview',
    access: 'cluster:read',
    isExtension: true,
    summary: 'Summarizes peer health and pin replication, and recommends actions',
    query: { by: byTag },
    responses: [{ status: 200, doc: 'The cluster as this peer sees it', type: Overview }],
    errors: { 500: FAILED },
    handle: async (cluster, { by }, { signal }) =>
      document(Overview.toText(await cluster.members.overview({ by, signal })))
  }),
  clusterRoute({
    name: 'healthChecks',
    method: 'GET',
    path: '/health/checks',
    access: 'cluster:read',
    isExtension: true,
    summary: 'Runs the health checks of the cluster and suggests a fix for each problem',
    responses: [{ status: 200, doc: 'The results of all checks, most urgent first', type: HealthCheck, form: 'list' }],
    errors: { 500: FAILED },
    handle: async (cluster, _values, { signal }) =>
      document(stringify((await cluster.members.healthChecks({ signal })).map(HealthCheck.toJSON)))
  }),
  clusterRoute({
    name: 'safety',
    method: 'GET',
    path: '/safety',
    access: 'cluster:read',
    isExtension: true,
    summary: 'Counts the pins in each replication state. This endpoint queries the other peers',
    query: { without: withoutPeers },
    responses: [{ status: 200, doc: 'The pin counts', type: Safety }],
    errors: { 400: BAD_ARGUMENT, 500: FAILED },
    handle: async (cluster, { without }, { signal }) =>
      document(Safety.toText(await cluster.members.safety({ without, signal })))
  })
]
