import { PinRequest } from '@ipfs-cluster/api'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import { EventBus, nullLogger } from '@ipfs-cluster/runtime'
import { expect, it } from '@jest/globals'
import { Records, requestKey, REQUESTS } from '../../../src/consensus/records/index.ts'
import type { ClusterEvents } from '../../../src/members/events.ts'
import { AliasTable } from '../../../src/operations/aliases/index.ts'

it('forgets a version that has become a plain request, so that pruning cannot remove it', async () => {
  const datastore = memoryDatastore()
  await datastore.open()
  const records = new Records({ datastore, logger: nullLogger })
  await records.start()
  const table = new AliasTable(records, new EventBus<ClusterEvents>())
  await table.start()
  const alias = { name: 'www', number: 1, keep: 1 }
  const version = PinRequest.fromJSON({ id: 'a'.repeat(24), owner: 'alice', cid: 'bafkqaaa', alias })

  await records.change([REQUESTS.put(requestKey(version), version)])
  expect(table.names()).toEqual(['alice:www'])
  await records.change([REQUESTS.put(requestKey(version), { ...version, alias: undefined })])
  expect(table.names()).toEqual([])
  await records.stop()
})
