import { expect, it } from '@jest/globals'
import { ServedContent } from '../served-content.ts'
import { checkDishonestPeer } from './dishonest-peer.ts'
import { checkTwoWriters } from './two-writers.ts'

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

it.each([false, true])(
  'loses no work of two writers who follow the advice. Encrypted: %s',
  (isEncrypted) => checkTwoWriters(served, isEncrypted, 40),
  TIMEOUT
)
