import type { RunResult } from '../result.ts'
import type { Scenario } from '../scenario/scenario.ts'

/** A run for a worker. */
export interface Job {
  scenario: Scenario
  /** Returns the timeline even if the run passes. */
  keepsTimeline: boolean
}

/** A message from a worker. `time` is in virtual milliseconds, and `memory` is in bytes. */
export type Report = { type: 'progress'; time: number } | { type: 'result'; result: RunResult; memory: number }
