import { randomInt } from 'node:crypto'
import { it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { seeds } from '../harness/seeds.ts'
import { HISTORY_OVERHEAD, runHistory } from './run.ts'
import { Testbed } from './testbed.ts'

const SEEDS = seeds({ first: randomInt(2 ** 31), count: 5 })

/** A lone peer has no replica that could hide a write that it has not synced. */
const DISK_FAULTS = ['power-loss', 'power-loss', 'power-loss', 'full-disk'] as const

/** Durations are in milliseconds. */
const CLUSTERS = [
  { consensus: 'crdt', peers: 3, duration: 300_000 },
  { consensus: 'raft', peers: 3, duration: 300_000 },
  { consensus: 'crdt', peers: 1, duration: 100_000, faults: DISK_FAULTS },
  { consensus: 'raft', peers: 1, duration: 100_000, faults: DISK_FAULTS }
] as const

for (const { consensus, peers, ...options } of CLUSTERS) {
  const name = `${peers === 1 ? 'a lone peer' : 'three peers'} with ${consensus}`
  needs('loop-devices').describe(`a random history of ${name}`, () => {
    it.each(SEEDS)(
      'keeps its promises (seed %d)',
      async (seed) => {
        await using testbed = await Testbed.open({ consensus, peers })
        const summary = await runHistory(testbed, { seed, ...options })
        process.stdout.write(`${name}, seed ${seed}: ${summary}\n`)
      },
      options.duration + HISTORY_OVERHEAD
    )
  })
}
