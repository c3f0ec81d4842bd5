/** A few random runs. `properties.long.test.ts` has many more. */
import { expect, it } from '@jest/globals'
import { ServedContent } from '../served-content.ts'
import { checkDishonestPeer } from './dishonest-peer.ts'
import { checkTwoWriters } from './two-writers.ts'

const served = new ServedContent()

it('gives a dishonest peer neither a recipient nor a forged restore', async () => {
  expect((await checkDishonestPeer(served, 2)).succeeded).toBeGreaterThan(2)
}, 120_000)

it.each([false, true])(
  'loses no work of two writers who follow the advice. Encrypted: %s',
  (isEncrypted) => checkTwoWriters(served, isEncrypted, 2),
  120_000
)
