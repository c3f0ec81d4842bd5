import { memoryDatastore } from '@ipfs-cluster/datastore'
import { expect, it } from '@jest/globals'
import { Journal } from '../../../src/consensus/crdt/journal.ts'
import type { DeferrableChange } from '../../../src/consensus/crdt/local-changes.ts'

it.each<[string, DeferrableChange, string]>([
  ['a pin', { type: 'add', key: 'k', value: Uint8Array.of(7), isRepin: true }, '12016b1a01072001'],
  ['an unpin', { type: 'remove', key: 'k' }, '080112016b']
])('the journal encodes %s', async (_, change, expected) => {
  const datastore = memoryDatastore()
  await datastore.open()
  const [logged] = await new Journal(datastore, '/journal/').append([change])
  expect(Buffer.from((await datastore.get(logged!.key))!).toString('hex')).toBe(expected)
  await datastore.close()
})
