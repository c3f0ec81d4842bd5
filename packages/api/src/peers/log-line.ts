import { refine, text } from '../json/codec.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/**
 * A log entry of a peer. The keys match the JSON logs of the Go release. Trace keys follow the [OpenTelemetry
 * convention](https://opentelemetry.io/docs/specs/otel/compatibility/logging_trace_context/).
 */
export interface LogLine extends Infer<typeof LogLine> {}
export const LogLine = struct('LogLine', {
  /** Log level: `debug`, `info`, `warn` or `error`. */
  level: field('level', text),
  /** Time of the entry in ISO 8601 format, with milliseconds. */
  time: field('ts', refine(text, { format: 'date-time' })),
  /** Component that wrote the entry. */
  component: field('logger', text),
  /** Text of the entry. */
  message: field('msg', text),
  /** ID of the trace in which the entry was logged. Empty if no trace was being recorded. */
  traceId: optional('trace_id', text),
  /** ID of the span in which the entry was logged, if any. */
  spanId: optional('span_id', text)
})
