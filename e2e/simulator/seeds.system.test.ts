import { loadPlan } from '@ipfs-cluster/simulator'
import { expect, it } from '@jest/globals'
import { BATCH_TIMEOUT, expectToPass, FUZZ, SCENARIOS } from './batches.shared.ts'

it.each([
  { network: 'model', seed: 11, seeds: 40 },
  { network: 'libp2p', seed: 1, seeds: 10 }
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
  BATCH_TIMEOUT
)

it(
  'pins exactly the CIDs with a pin request, with both consensuses',
  async () => {
    const plan = await loadPlan(`${SCENARIOS}/pin-requests.yaml`, { seeds: 12 })
    expect(new Set(plan.runs.map(({ scenario }) => scenario.consensus)).size).toBe(2)
    await expectToPass(plan)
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
