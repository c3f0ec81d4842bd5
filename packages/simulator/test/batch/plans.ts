import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll } from '@jest/globals'
import type { Outcome } from '../../src/batch/batch.ts'
import { loadPlan } from '../../src/batch/plan.ts'
import type { Plan, Run } from '../../src/batch/plan.ts'
import type { RunResult } from '../../src/result.ts'
import type { Settings } from '../../src/scenario/file.ts'

export const directory = mkdtempSync(join(tmpdir(), 'simulator-'))
afterAll(() => rmSync(directory, { recursive: true }))

/** Loads the text of a scenario file, with 16 GiB of memory. */
export function planOf(text: string, overrides: Settings = {}): Promise<Plan> {
  const file = join(directory, "it's a scenario.yaml")
  writeFileSync(file, text)
  return loadPlan(file, overrides, { memory: 16 * 1024 ** 3 })
}

export function outcomeOf(run: Run, result: Partial<RunResult>): Outcome {
  return {
    run,
    index: 0,
    hash: 'ab',
    events: 1,
    virtualSeconds: 1,
    measurements: {},
    checks: { made: {}, exempted: {}, skipped: {} },
    samples: [],
    timeline: [],
    ...result
  }
}
