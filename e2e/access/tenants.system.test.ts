import { expect } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { withstandTenants } from './tenants.shared.ts'

/** Milliseconds. If another test takes most of the CPU time, one read during the attack can take minutes. */
const TIMEOUT = 600_000

/** Milliseconds of work that the peer does during one honest read, at the median. It does not depend on the load of the machine. */
const MAX_READ_CPU = 1000

needs('linux').it(
  'serves an honest tenant beside five hostile ones and 500 idle visitors',
  async () => {
    const { attacked } = await withstandTenants({ idle: 1000, attack: 15_000 })
    for (const step of ['REST read', 'proxy read']) {
      const times = attacked.map((round) => round[step]!.cpu).sort((a, b) => a - b)
      expect(times[times.length >> 1]).toBeLessThan(MAX_READ_CPU)
    }
  },
  TIMEOUT
)
