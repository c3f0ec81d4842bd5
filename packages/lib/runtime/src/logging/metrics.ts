/**
 * Registry of metrics, as libp2p declares it: an instrumented component takes it with the logger, and registers families by
 * the names that `@ipfs-cluster/metrics` declares. The registry is absent if metrics are not exported, so that counting
 * costs nothing.
 *
 * The keys of a group are label values. For a family with several labels, a key lists all values in the declared order,
 * separated by spaces; only the last value may contain spaces.
 */
export type { CounterGroup, Histogram, HistogramGroup, Metrics } from '@libp2p/interface'
