import {
  getText,
  HealthCheck,
  Overview,
  parsePeerId,
  Safety,
  stringify,
  TimelineEntry,
  TREND_RANGES,
  Trends
} from '@ipfs-cluster/api'
import type { PeerId, TrendRange } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { parseArgument } from '../../routing/parse-argument.ts'
import { document } from '../../reply/reply.ts'
import type { QueryGroup, Route } from '../../routing/route.ts'
import { BAD_ARGUMENT, clusterRoute, FAILED } from '../route.ts'
import { peerQuery, readChoice } from '../parameters.ts'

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

const trendRange: QueryGroup<TrendRange> = {
  parameters: [{ name: 'range', type: 'string', choices: TREND_RANGES, default: 'hour', doc: 'Period to return' }],
  read: (query) => readChoice(query, 'range', TREND_RANGES)
}

/** Routes that report the overall health of the cluster. */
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
    name: 'healthTrends',
    method: 'GET',
    path: '/health/trends',
    access: 'cluster:read',
    isExtension: true,
    summary: 'Returns the pins, bytes, queue and failures of the last hour or day',
    query: { range: trendRange, peer: peerQuery('Return the figures of this trusted peer instead of the cluster') },
    responses: [{ status: 200, doc: 'The samples that this peer has recorded since its start', type: Trends }],
    errors: { 400: BAD_ARGUMENT },
    handle: ({ members }, { range, peer }) => document(Trends.toText({ samples: members.trends(range, peer) }))
  }),
  clusterRoute({
    name: 'healthTimeline',
    method: 'GET',
    path: '/health/timeline',
    access: 'cluster:read',
    isExtension: true,
    summary: 'Returns the last 200 changes of peers, health checks, aliases and erasure-coded pins',
    responses: [
      { status: 200, doc: 'The changes since the start of this peer, newest first', type: TimelineEntry, form: 'list' }
    ],
    errors: {},
    handle: ({ members }) => document(stringify(members.timeline().map(TimelineEntry.toJSON)))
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
