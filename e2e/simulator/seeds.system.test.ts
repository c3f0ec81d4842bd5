import { excessExemptions, loadPlan } from '@ipfs-cluster/simulator'
import { afterAll, expect, it } from '@jest/globals'
import { BATCH_TIMEOUT, checksOfRuns, expectToPass, SCENARIOS } from './batches.shared.ts'
import { expectCompaction, testFixedSeeds } from './seeds.shared.ts'

// One scenario has too few checks of most invariants for a share.
afterAll(() => expect(excessExemptions(checksOfRuns)).toEqual([]))

// seeds.long.test.ts runs more seeds.
testFixedSeeds({ model: 10, libp2p: 4, requests: 4 })

it('compacts the history during faults', () => expectCompaction({ seed: 12, seeds: 5 }), BATCH_TIMEOUT)

it(
  'keeps the content of owners with all features together',
  async () => void (await expectToPass(await loadPlan(`${SCENARIOS}/combined.yaml`, { seed: 16, seeds: 5 }))),
  BATCH_TIMEOUT
)

it(
  'releases no intact block in favor of a corrupt one',
  async () => void (await expectToPass(await loadPlan(`${SCENARIOS}/block-rot.yaml`, { seeds: 4 }))),
  BATCH_TIMEOUT
)

it(
  'stores new pins despite unavailable content and sick IPFS nodes',
  async () => void (await expectToPass(await loadPlan(`${SCENARIOS}/stuck-pins.yaml`, { seeds: 3 }))),
  BATCH_TIMEOUT
)

it(
  'replaces the replicas on failing disks',
  async () => {
    const outcomes = await expectToPass(await loadPlan(`${SCENARIOS}/failing-disks.yaml`, { seeds: 3 }))
    expect(outcomes.some(({ measurements }) => (measurements.diskMoves ?? 0) > 0)).toBe(true)
  },
  BATCH_TIMEOUT
)

it(
  'follows placement policies, with both consensuses',
  async () => {
    const plan = await loadPlan(`${SCENARIOS}/policies.yaml`, { seed: 8, seeds: 3 })
    expect(new Set(plan.runs.map(({ scenario }) => scenario.consensus)).size).toBe(2)
    await expectToPass(plan)
  },
  BATCH_TIMEOUT
)
