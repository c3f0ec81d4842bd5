import { loadPlan } from '@ipfs-cluster/simulator'
import type { BatchOptions } from '@ipfs-cluster/simulator'
import { expect, it } from '@jest/globals'
import { BATCH_TIMEOUT, expectToPass, FUZZ, SCENARIOS } from './batches.shared.ts'

/** Runs seeds of the compaction scenario, and checks that the peers have folded, pruned and joined their history. */
export async function expectCompaction(
  settings: { seed?: number; seeds: number },
  options?: BatchOptions
): Promise<void> {
  const outcomes = await expectToPass(await loadPlan(`${SCENARIOS}/compaction.yaml`, settings), options)
  const missing = (['foldedChanges', 'prunedChanges', 'baseJoins', 'recordBaseJoins'] as const).filter(
    (key) => outcomes.filter(({ measurements }) => (measurements[key] ?? 0) > 0).length < Math.floor(settings.seeds / 4)
  )
  expect(missing).toEqual([])
}

/** Runs a number of fixed seeds on each network, and of the scenario with pin requests. */
export function testFixedSeeds(
  counts: { model: number; libp2p: number; requests: number },
  timeout = BATCH_TIMEOUT
): void {
  it.each([
    { network: 'model', seed: 11, seeds: counts.model },
    { network: 'libp2p', seed: 1, seeds: counts.libp2p }
  ])(
    '$seeds seeds pass on the $network network, and the last has the same hash in a new thread',
    async (settings) => {
      const plan = await loadPlan(FUZZ, settings)
      expect(new Set(plan.runs.map(({ scenario }) => scenario.consensus)).size).toBe(2)
      const hashes = (await expectToPass(plan)).map(({ hash }) => hash)
      expect(new Set(hashes).size).toBe(settings.seeds)
      const [alone] = await expectToPass({ ...plan, runs: plan.runs.slice(-1) }, { keepsTimeline: true })
      expect(alone!.hash).toBe(hashes.at(-1))
    },
    timeout
  )

  it(
    'pins exactly the CIDs with a pin request, with both consensuses',
    async () => {
      const plan = await loadPlan(`${SCENARIOS}/pin-requests.yaml`, { seeds: counts.requests })
      expect(new Set(plan.runs.map(({ scenario }) => scenario.consensus)).size).toBe(2)
      await expectToPass(plan)
    },
    timeout
  )
}
