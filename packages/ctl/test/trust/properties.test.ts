/** A few random runs. `properties.long.test.ts` has many more. */
import { expect, it } from '@jest/globals'
import { ServedContent } from '../served-content.ts'
import { checkDishonestPeer } from './dishonest-peer.ts'
import { checkDishonestTeammate } from './dishonest-teammate.ts'
import { checkTwoWriters, SETUPS } from './two-writers.ts'

const served = new ServedContent()

it('gives a dishonest peer neither a recipient nor a forged restore', async () => {
  expect((await checkDishonestPeer(served, 2)).succeeded).toBeGreaterThan(2)
}, 120_000)

it.each(SETUPS)(
  'loses no work of two writers who follow the advice: %s',
  (setup) => checkTwoWriters(served, setup, 1),
  120_000
)

it('gives a dishonest teammate no byte of an alias that was not shared', async () => {
  const counts = await checkDishonestTeammate(served, 2)
  // An owner who follows no hint, or whose versions the teammate cannot decrypt, would pass too.
  expect(Math.min(counts.followed, counts.decrypted)).toBeGreaterThan(0)
}, 120_000)
