import { refine, text } from '../json/codec.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/**
 * A line of the log of a peer. The keys are those of the Go release, and for traces those of OpenTelemetry:
 * https://opentelemetry.io/docs/specs/otel/compatibility/logging_trace_context/
 */
export interface LogLine extends Infer<typeof LogLine> {}
export const LogLine = struct('LogLine', {
  /** `debug`, `info`, `warn` or `error`. */
  level: field('level', text),
  /** ISO 8601 with milliseconds. */
  time: field('ts', refine(text, { format: 'date-time' })),
  component: field('logger', text),
  message: field('msg', text),
  /** Trace and span in which it was written; empty outside of recorded traces. */
  traceId: optional('trace_id', text),
  spanId: optional('span_id', text)
})
