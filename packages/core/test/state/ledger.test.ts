import { memoryDatastore } from '@ipfs-cluster/datastore'
import { expect, it, jest } from '@jest/globals'
import { Ledger } from '../../src/state/ledger.ts'

it('keeps ledgers apart, and syncs only those that need it', async () => {
  const datastore = memoryDatastore()
  await datastore.open()
  const { calls } = jest.spyOn(datastore, 'put').mock
  const added = new Ledger(datastore, 'added')
  const scrub = new Ledger(datastore, 'scrub')
  await Promise.all([added.put('b', 'é'), added.put('a'), scrub.put('c')])
  expect(await Array.fromAsync(added.entries())).toEqual([
    ['a', ''],
    ['b', 'é']
  ])
  expect([await added.get('a'), await added.get('c')]).toEqual(['', undefined])
  expect(calls.filter((call) => call[2]?.sync).map(([key]) => key)).toEqual(['/ts/added/b', '/ts/added/a'])
})

it('does not let a deletion overtake a slow write', async () => {
  const datastore = memoryDatastore()
  await datastore.open()
  const put = datastore.put.bind(datastore)
  datastore.put = (...args) => new Promise(setImmediate).then(() => put(...args))
  const ledger = new Ledger(datastore, 'added')
  await Promise.all([ledger.put('a'), ledger.delete('a')])
  expect(await ledger.get('a')).toBeUndefined()
})
