import { randomInt } from 'node:crypto'
import { availableParallelism } from 'node:os'
import { loadPlan } from '@ipfs-cluster/simulator'
import type { Plan } from '@ipfs-cluster/simulator'
import { expect, it } from '@jest/globals'
import { seeds } from '../harness/seeds.ts'
import { LONG_BATCH_TIMEOUT, expectToPass, FUZZ, NETWORKS, SCENARIOS } from './batches.shared.ts'
import { expectCompaction, testFixedSeeds } from './seeds.shared.ts'

const SEEDS = seeds({ first: randomInt(2 ** 31), count: 100 })

/** Each worker can take more than a gigabyte. */
const JOBS = Math.min(4, availableParallelism())

async function hashesBySeed(plan: Plan): Promise<Record<number, string>> {
  const outcomes = await expectToPass(plan, { jobs: JOBS })
  return Object.fromEntries(outcomes.map(({ run, hash }) => [run.scenario.seed, hash]))
}

testFixedSeeds({ model: 40, libp2p: 10, requests: 12 }, LONG_BATCH_TIMEOUT)

it.each(NETWORKS)(
  `new seeds pass on the %s network, and have the same hashes in reverse order (first seed ${SEEDS[0]})`,
  async (network) => {
    const plan = await loadPlan(FUZZ, { network, seed: SEEDS[0], seeds: SEEDS.length })
    const hashes = await hashesBySeed(plan)
    expect(await hashesBySeed({ ...plan, runs: plan.runs.toReversed() })).toEqual(hashes)
  },
  LONG_BATCH_TIMEOUT
)

it.each(['pin-requests', 'policies', 'handovers', 'combined', 'snapshots', 'block-rot', 'stuck-pins', 'failing-disks'])(
  `new seeds of the %s scenario pass (first seed ${SEEDS[0]})`,
  async (name) => {
    await expectToPass(await loadPlan(`${SCENARIOS}/${name}.yaml`, { seed: SEEDS[0], seeds: SEEDS.length }), {
      jobs: JOBS
    })
  },
  LONG_BATCH_TIMEOUT
)

it(
  `new seeds of the compaction scenario pass (first seed ${SEEDS[0]})`,
  () => expectCompaction({ seed: SEEDS[0], seeds: 10 * SEEDS.length }, { jobs: JOBS }),
  LONG_BATCH_TIMEOUT
)

// These add uploads, the libp2p network, Raft and checks of the records.
it.each(['fuzz', 'pin-requests'])(
  `new seeds of the %s scenario pass with a short history (first seed ${SEEDS[0]})`,
  async (name) => {
    const settings = { seed: SEEDS[0], seeds: Math.ceil(SEEDS.length / 2), history: ['8s', '16s', '8s', 'all'] }
    await expectToPass(await loadPlan(`${SCENARIOS}/${name}.yaml`, settings), { jobs: JOBS })
  },
  LONG_BATCH_TIMEOUT
)
