import { DEFAULT_METRIC_TTL, DEFAULT_WEIGHT_BUCKET_SIZE } from './defaults.ts'
import type { Informer } from './interface.ts'

/** Settings of the queue informer: section `informer.pinqueue` of service.json. */
export interface PinqueueInformerInit {
  /**
   * Milliseconds for which a reading is valid.
   *
   * @default 30_000
   */
  metricTtl?: number
  /**
   * Queue lengths are compared in units of this many pins; 0 compares them exactly.
   *
   * @default 100_000
   */
  weightBucketSize?: number
}

export interface PinqueueInformerComponents {
  tracker: { queueSize(): number }
}

/** Counts the queued pins of this peer. */
export function pinqueueInformer(
  init: PinqueueInformerInit = {}
): (components: PinqueueInformerComponents) => Informer {
  const { metricTtl = DEFAULT_METRIC_TTL, weightBucketSize = DEFAULT_WEIGHT_BUCKET_SIZE } = init
  return ({ tracker }) => ({
    name: 'pinqueue',
    ttl: metricTtl,
    read: async () => {
      const size = tracker.queueSize()
      const buckets = weightBucketSize > 0 ? Math.trunc(size / weightBucketSize) : size
      return [{ name: 'pinqueue', value: String(size), weight: -BigInt(buckets) }]
    }
  })
}
