import { nullLogger } from '@ipfs-cluster/runtime'
import { expect, it } from '@jest/globals'
import { DamagedPins } from '../../../src/content/verify/index.ts'
import { pinKey } from '../../../src/state/codec/index.ts'
import { scratchDatastore } from '../../helpers/datastore.ts'
import { PEER, testCid } from '../../tracker/fakes.ts'

it('remembers the damage of a removed pin only while its replica is in the trash', async () => {
  const [trashed, purged] = [testCid(1), testCid(2)]
  const damaged = new DamagedPins({
    datastore: scratchDatastore(),
    logger: nullLogger,
    peerId: PEER,
    state: { get: async () => undefined },
    localTrash: { get: async (key) => (key === pinKey(trashed) ? ({} as never) : undefined) }
  })
  for (const cid of [trashed, purged]) await damaged.add(cid)
  expect(await damaged.list()).toEqual([])
  expect([damaged.has(trashed), damaged.has(purged)]).toEqual([true, false])
})
