import { ExportResultCode } from '@opentelemetry/core'
import { BatchSpanProcessor } from '@opentelemetry/sdk-trace'
import type { SpanExporter, SpanProcessor } from '@opentelemetry/sdk-trace'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'

/**
 * Creates a queue that sends spans to a collector in batches, and drops them if the collector is down or slow. Logs when
 * exports begin to fail and when they succeed again: the SDK reports failures only to its global logger.
 *
 * @param delay - milliseconds for which spans are collected before they are sent
 */
export function spanQueue(exporter: SpanExporter, log: Logger, delay: number): SpanProcessor {
  let isFailing = false
  const logged: SpanExporter = {
    export: (spans, onResult) =>
      exporter.export(spans, (result) => {
        const hasFailed = result.code !== ExportResultCode.SUCCESS
        if (hasFailed && !isFailing)
          log.warn(`dropping traces until the collector is available: ${messageOf(result.error)}`)
        if (isFailing && !hasFailed) log.info('the trace collector is available again')
        isFailing = hasFailed
        onResult(result)
      }),
    shutdown: () => exporter.shutdown()
  }
  return new BatchSpanProcessor({ exporter: logged, scheduledDelayMillis: delay })
}
