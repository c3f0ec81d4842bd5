import { expect, it } from '@jest/globals'
import { ServedContent } from '../served-content.ts'
import { checkDishonestPeer } from './dishonest-peer.ts'
import { checkDishonestTeammate } from './dishonest-teammate.ts'
import { checkTwoWriters, SETUPS } from './two-writers.ts'

const served = new ServedContent()

const TIMEOUT = 20 * 60_000

it(
  'gives a dishonest peer neither a recipient nor a forged restore',
  async () => {
    const counts = await checkDishonestPeer(served, 60)
    process.stdout.write(`${JSON.stringify(counts, undefined, 2)}\n`)
    // A peer that only causes errors would pass too.
    expect(counts.succeeded).toBeGreaterThan(counts.failed / 2)
  },
  TIMEOUT
)

it.each(SETUPS)(
  'loses no work of two writers who follow the advice: %s',
  (setup) => checkTwoWriters(served, setup, 40),
  TIMEOUT
)

it(
  'gives a dishonest teammate no byte of an alias that was not shared',
  async () => {
    const counts = await checkDishonestTeammate(served, 40)
    process.stdout.write(`${JSON.stringify(counts)}\n`)
    // An owner who follows no hint, or whose versions the teammate cannot decrypt, would pass too.
    expect(Math.min(counts.followed, counts.decrypted)).toBeGreaterThan(40)
  },
  TIMEOUT
)
