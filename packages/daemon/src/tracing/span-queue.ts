import { ExportResultCode } from '@opentelemetry/core'
import type { ExportResult } from '@opentelemetry/core'
import { BatchSpanProcessor } from '@opentelemetry/sdk-trace'
import type { SpanExporter, SpanProcessor } from '@opentelemetry/sdk-trace'
import { messageOf, WorkerStats } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'

/**
 * Creates a queue that sends spans to a collector in batches, and drops them if the collector is down or slow. Logs
 * when exports begin to fail and when they succeed again: the SDK reports failures only to its global logger.
 *
 * @param delay - milliseconds for which spans are collected before they are sent
 */
export function spanQueue(exporter: SpanExporter, log: Logger, delay: number): SpanProcessor {
  let isFailing = false
  const stats = new WorkerStats('trace-export')
  stats.start()
  const send = async (...[spans, onResult]: Parameters<SpanExporter['export']>): Promise<void> => {
    const result = await new Promise<ExportResult>((resolve) => exporter.export(spans, resolve))
    const hasFailed = result.code !== ExportResultCode.SUCCESS
    if (hasFailed && !isFailing)
      log.warn(`dropping traces until the collector is available: ${messageOf(result.error)}`)
    if (isFailing && !hasFailed) log.info('the trace collector is available again')
    isFailing = hasFailed
    onResult(result)
    if (hasFailed) throw new Error(messageOf(result.error))
  }
  const logged: SpanExporter = {
    export: (spans, onResult) => void stats.record(() => send(spans, onResult)).catch(() => {}),
    shutdown: () => exporter.shutdown().finally(() => stats.stop())
  }
  return new BatchSpanProcessor({ exporter: logged, scheduledDelayMillis: delay })
}
