import type { Fault } from '@ipfs-cluster/testing/raft/core/simulated-server'
import { Simulation } from '@ipfs-cluster/testing/raft/core/simulation'
import { expect, it } from '@jest/globals'

// `npm run test:long -- chaos` runs more seeds.
const SEEDS = Array.from({ length: 15 }, (_, i) => i + 1)

it.each([3, 5])('%i servers are linearizable under any faults', (servers) => {
  for (const seed of SEEDS) {
    const simulation = new Simulation({ seed, servers, wipes: seed % 2 === 0 })
    try {
      simulation.run()
    } catch (cause) {
      throw new Error(`with seed ${seed}`, { cause })
    }
    expect(simulation.operations).toBeGreaterThan(200)
  }
})

it.each<[Fault, number, string]>([
  ['votes twice', 5, 'lead in term'],
  ['forgets entries', 3, 'without the entry'],
  ['answers early', 3, 'is not linearizable']
])('finds the fault of a server that %s', (fault, servers, found) => {
  const failure = (seed: number): string => {
    try {
      new Simulation({ seed, servers, fault }).run()
      return ''
    } catch (err) {
      return String(err)
    }
  }
  // Some seeds do not trigger the bug.
  expect(Array.from({ length: 60 }, (_, i) => i + 1).some((seed) => failure(seed).includes(found))).toBe(true)
})
