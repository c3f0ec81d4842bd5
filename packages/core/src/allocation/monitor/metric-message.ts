import type { Metric } from '@ipfs-cluster/api'
import { ClusterError } from '@ipfs-cluster/api'
import { msgpack } from '../../state/codec/index.ts'

/** Topic for metrics, the same in every cluster (docs/dev/spec/wire.md#5-metrics). */
export const METRICS_TOPIC = 'monitor.metrics'

/** The prefix of the metrics that Go peers up to v0.13.3 send. */
const OLD_PREFIX = Buffer.from('\x09/msgpack\n')

/** Limits for names and values, far above the sizes that real peers send, to protect our memory. */
const MAX_NAME = 256
const MAX_VALUE = 64 * 1024

/** Encodes a metric. The receiver sets its time of receipt. */
export function encodeMetric(metric: Metric): Uint8Array {
  return msgpack.encodeMsgpack(msgpack.metricMsgpack, { ...metric, receivedAt: 0n })
}

/**
 * Decodes a metric, including the format of old Go peers. Trailing bytes are ignored, as in the Go release.
 *
 * @throws ClusterError `ERR_BAD_ENCODING` if the metric is malformed, or too long for any real peer
 */
export function decodeMetric(message: Uint8Array): Metric {
  const isOld = OLD_PREFIX.equals(message.subarray(0, OLD_PREFIX.length))
  const reader = new msgpack.MsgpackReader(isOld ? message.subarray(OLD_PREFIX.length) : message)
  const metric = msgpack.readValue(msgpack.metricMsgpack, reader)
  if (metric.name === '' || metric.peer === '')
    throw new ClusterError('ERR_BAD_ENCODING', 'the metric has no name or no peer')
  if (metric.name.length > MAX_NAME || metric.value.length > MAX_VALUE) {
    throw new ClusterError('ERR_BAD_ENCODING', 'the metric is too long')
  }
  return metric
}
