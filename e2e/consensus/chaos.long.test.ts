import { Simulation } from '@ipfs-cluster/testing/raft/core/simulation'
import { expect, it } from '@jest/globals'
import { seeds } from '../harness/seeds.ts'

// The simulation throws if an invariant of Raft is violated, or if the results of its clients are not linearizable.
it.each(seeds({ first: 1, count: 1000 }))('Raft is safe with failing servers and networks (seed %i)', (seed) => {
  for (const servers of [3, 5]) {
    const simulation = new Simulation({ seed, servers, wipes: seed % 2 === 0 })
    simulation.run()
    expect(simulation.operations).toBeGreaterThan(0)
  }
})
