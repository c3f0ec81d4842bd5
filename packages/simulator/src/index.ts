/**
 * @packageDocumentation
 *
 * Runs unmodified cluster peers on virtual time, injects faults and checks invariants. A scenario and its seed determine
 * the entire run.
 */
export * from './result.ts'
export { Runner } from './run/runner.ts'
export type { RunnerInit, RunOptions } from './run/runner.ts'
export { stepsOf } from './scenario/generate.ts'
export { SCENARIO } from './scenario/scenario.ts'
export type { Scenario } from './scenario/scenario.ts'
