import { loadPlan, Runner } from '@ipfs-cluster/simulator'
import { afterAll, expect, it } from '@jest/globals'
import { hookOf } from '../harness/mutation.ts'
import { LONG_BATCH_TIMEOUT, SCENARIOS } from './batches.shared.ts'
import { PLANTED_FAULTS } from './planted-faults.shared.ts'

const control = new Runner()
afterAll(() => control[Symbol.asyncDispose]())

it.each(PLANTED_FAULTS)(
  'finds within 100 seeds that $name',
  async ({ name, invariant, consensus, workload = 'fuzz', ...mutation }) => {
    const { runs } = await loadPlan(`${SCENARIOS}/${workload}.yaml`, {
      network: 'model',
      seeds: 100,
      ...(consensus && { consensus })
    })
    await using mutant = new Runner({ imports: [hookOf(mutation)] })
    const others = new Set<string>()
    for (const { scenario } of runs) {
      const { violation } = await mutant.run(scenario)
      if (violation?.invariant === invariant) {
        console.log(`${name}: seed ${scenario.seed}: ${violation.message}`)
        return expect((await control.run(scenario)).violation).toBeUndefined()
      }
      if (violation !== undefined) others.add(violation.message)
    }
    throw new Error([`no seed violated "${invariant}"`, ...others].join('\n'))
  },
  LONG_BATCH_TIMEOUT
)
