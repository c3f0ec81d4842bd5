/**
 * Registry of metrics, as libp2p declares it: an instrumented component takes it with the logger, and registers families by
 * the names that `@ipfs-cluster/metrics` declares. Absent where nobody reads metrics, so that counting costs nothing.
 *
 * The keys of a group are label values. For a family with several labels, a key has all values in the declared order,
 * separated by spaces; only the last may contain some itself.
 */
export type { CounterGroup, Histogram, HistogramGroup, Metrics } from '@libp2p/interface'
