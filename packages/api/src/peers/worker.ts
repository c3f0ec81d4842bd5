import { text, unsigned, word } from '../json/codec.ts'
import { time } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** The state of one kind of background work on a peer. Counts start at 0 when the peer starts. */
export interface WorkerStatus extends Infer<typeof WorkerStatus> {}
export const WorkerStatus = struct('WorkerStatus', {
  /** Name of the worker, such as `placement`. */
  name: field('name', text),
  /** `paused` if the worker cannot run because of `reason`. */
  state: field('state', word('idle', 'busy', 'paused')),
  /** Why the worker is paused. */
  reason: optional('reason', text),
  /** Number of keys that are waiting or running, including those that are due later. 0 for a periodic task. */
  queued: field('queued', unsigned),
  /** Number of keys whose last attempt failed. For a periodic task, 1 if its last run failed. */
  failing: field('failing', unsigned),
  /** Number of finished runs. */
  runs: field('runs', unsigned),
  /** Number of failed runs. */
  errors: field('errors', unsigned),
  /** End of the last run. The zero time if there was none. */
  lastRun: field('last_run', time),
  /** Message of the last error, even if later runs succeeded. */
  lastError: optional('last_error', text),
  /** Time of the last error. The zero time if there was none. */
  lastErrorAt: field('last_error_at', time)
})
