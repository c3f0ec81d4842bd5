import { Time } from '@ipfs-cluster/api'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import { expect, it } from '@jest/globals'
import { Journal } from '../../../src/consensus/crdt/journal.ts'
import type { DeferrableChange } from '../../../src/consensus/crdt/local-changes.ts'

it.each<[string, DeferrableChange, string]>([
  [
    'a pin',
    { type: 'add', key: 'k', value: Uint8Array.of(7), replaces: Uint8Array.of(8), isRepin: true },
    '12016b1a01072a01083001'
  ],
  ['an expiry after January 2038', { type: 'remove', key: 'k', expiredBy: new Time(2 ** 31) }, '080112016b208080808008']
])('the journal encodes %s', async (_, change, expected) => {
  const datastore = memoryDatastore()
  await datastore.open()
  const [logged] = await new Journal(datastore, '/journal/').append([change])
  expect(Buffer.from((await datastore.get(logged!.key))!).toString('hex')).toBe(expected)
  await datastore.close()
})
