/**
 * @packageDocumentation Runs unmodified cluster peers on virtual time, injects faults and checks invariants. A scenario
 * and its seed determine the entire run.
 */
export { batchHash, runBatch } from './batch/batch.ts'
export type { BatchOptions, Outcome } from './batch/batch.ts'
export { loadPlan } from './batch/plan.ts'
export type { Plan, PlanOptions, Run } from './batch/plan.ts'
export { excessExemptions } from './invariants/checks.ts'
export { commandOf, describeFailure } from './report/failure.ts'
export * from './result.ts'
export { Runner } from './run/runner.ts'
export type { RunnerInit, RunOptions } from './run/runner.ts'
export { stepsOf } from './scenario/generate.ts'
export { SCENARIO } from './scenario/scenario.ts'
export type { Scenario } from './scenario/scenario.ts'
export { ScenarioError } from './scenario/validate.ts'
