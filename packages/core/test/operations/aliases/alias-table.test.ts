import { PinRequest } from '@ipfs-cluster/api'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import { EventBus, nullLogger } from '@ipfs-cluster/runtime'
import { expect, it } from '@jest/globals'
import { ALIAS_RULES, Records, requestKey, REQUESTS } from '../../../src/consensus/records/index.ts'
import type { ClusterEvents } from '../../../src/members/events.ts'
import { AliasTable } from '../../../src/operations/aliases/index.ts'

it('has the rules and the versions that were stored before its start, and follows their changes', async () => {
  const datastore = memoryDatastore()
  await datastore.open()
  const records = new Records({ datastore, logger: nullLogger })
  await records.start()
  const alias = { name: 'www', number: 1 }
  const version = PinRequest.fromJSON({ id: 'a'.repeat(24), owner: 'alice', cid: 'bafkqaaa', alias })

  await records.change([
    REQUESTS.put(requestKey(version), version),
    ALIAS_RULES.put('alice:www:keepDaily:7', { value: 7 })
  ])
  const table = new AliasTable(records, new EventBus<ClusterEvents>())
  await table.start()
  await records.change(table.rules.set('alice:www', { keep: 2, encrypt: true }))
  expect(await table.describe()).toMatchObject([{ name: 'alice:www', keep: 2, keepDaily: 7, encrypt: true }])
  // A job that repeats its flags must not compete with a concurrent change.
  expect(table.rules.set('alice:www', { keep: 2, keepDaily: 7, keepYearly: 0 })).toEqual([])
  // Two peers have raised the rule concurrently.
  await records.change([100, 6].map((value) => ALIAS_RULES.put(`alice:www:keep:${value}`, { value })))
  expect(table.history('alice:www').rules.keep).toBe(100)
  await records.change(table.rules.set('alice:www', { keep: 6 }))
  expect(table.history('alice:www').rules.keep).toBe(6)
  await records.change([REQUESTS.delete(requestKey(version))])
  expect(table.names()).toEqual([])
  await records.stop()
})
