/**
 * @packageDocumentation
 *
 * Named checks of a cluster. Each problem has one text and one advice, which the REST API, overviews, the log and the
 * doctor show. A peer checks itself and reports its problems on request; the other problems follow from its metrics,
 * from the pinset and from the versions and the trust of the peers.
 *
 * @example
 * for (const { name, state, text } of healthChecks(clusterState)) console.log(state, name, text)
 */
export { BUCKET_FAULTS } from './bucket-faults.ts'
export { healthChecks, nextSteps } from './checks.ts'
export { clusterChecks, comparisons } from './cluster-checks.ts'
export { deadlinesCheck } from './deadlines.ts'
export type { Deadlines, ServedCertificate } from './deadlines.ts'
export type { HealthWatchComponents, HealthWatchInit } from './health-watch.ts'
export { HealthWatch, isSharedCheck } from './health-watch.ts'
export { findHistoryFaults, HISTORY_FAULTS } from './history-faults.ts'
export type { ClusterState, PeerCheck, PeerFacts } from './interface.ts'
export { API_NAMES, isGoPeer } from './open-apis.ts'
export type { OpenApi } from './open-apis.ts'
export { MIN_FREE_DISK } from './defaults.ts'
export * as peerChecks from './peer-checks.ts'
export { HealthRegistry } from './registry.ts'
export { Timeline } from './timeline.ts'
export { TrendRecorder } from './trends.ts'
