import { escapeControls } from '@ipfs-cluster/api'
import type { LogLine } from '@ipfs-cluster/api'

/**
 * A line in the format of the Go release: time, level, component, source location, message and fields, separated by
 * tabs. The location is `-`, because it would point into a bundle. Control characters in messages are escaped, because
 * parts of the messages are untrusted.
 */
export function textLine({ time, level, component, message, traceId, spanId }: LogLine): string {
  const fields = traceId === '' ? '' : `\t{"trace_id": "${traceId}", "span_id": "${spanId}"}`
  return `${time}\t${level.toUpperCase()}\t${component}\t-\t${escapeControls(message)}${fields}\n`
}
