/** A line of the log of a peer. */
export interface LogLine {
  /** ISO 8601 with milliseconds. */
  time: string
  /** `debug`, `info`, `warn` or `error`. */
  level: string
  component: string
  message: string
  /** Trace and span in which it was written; empty outside of recorded traces. */
  traceId: string
  spanId: string
}
