import { expect } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { attackWithFollowers } from './hostile-followers.shared.ts'

const MINUTE = 60_000
/** MiB. */
const MAX_MEMORY = 400

needs('linux', 'curl').it(
  'a peer keeps working while 100 followers attack it for 10 minutes',
  async () => {
    const figures = await attackWithFollowers(100, 10 * MINUTE)
    process.stderr.write(`${JSON.stringify(figures)}\n`)
    expect(figures.peakMemory).toBeLessThan(MAX_MEMORY)
  },
  30 * MINUTE
)
