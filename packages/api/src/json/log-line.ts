import type { LogLine } from '../peers/log-line.ts'
import { field, optional, struct, text } from './codec.ts'
import type { JsonCodec } from './codec.ts'
import { document } from './document.ts'

/**
 * The keys are those of the Go release, and for traces those of OpenTelemetry:
 * https://opentelemetry.io/docs/specs/otel/compatibility/logging_trace_context/
 */
export const logLineCodec: JsonCodec<LogLine> = struct<LogLine>({
  level: field('level', text),
  time: field('ts', text),
  component: field('logger', text),
  message: field('msg', text),
  traceId: optional('trace_id', text),
  spanId: optional('span_id', text)
})

export const { toJSON: logLineToJSON, fromJSON: logLineFromJSON, toLine: encodeLogLine } = document(logLineCodec)
