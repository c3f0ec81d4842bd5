import { PinRequest } from '@ipfs-cluster/api'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import { nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { expect, it, jest } from '@jest/globals'
import * as fc from 'fast-check'
import { pinKey } from '../../../src/state/codec/index.ts'
import { Records, requestKey, REQUESTS, SIZES } from '../../../src/consensus/records/index.ts'

const OWNERS = ['a', 'a.b']
const CIDS = [testCid(1), testCid(2)]

const request = fc
  .record({
    owner: fc.constantFrom(...OWNERS),
    id: fc.nat(2),
    cid: fc.constantFrom(...CIDS),
    failure: fc.constantFrom('', '', 'failed')
  })
  .map((fields) => ({ ...PinRequest.zero(), ...fields, id: String(fields.id).repeat(24) }))
const key = fc.constantFrom(...CIDS).map(pinKey)
const change = fc.oneof(
  request.map((each) => REQUESTS.put(requestKey(each), each)),
  request.map((each) => REQUESTS.delete(requestKey(each))),
  request.map((each) => ({ ...REQUESTS.put(requestKey(each), each), value: Buffer.from('malformed') })),
  fc.tuple(key, fc.nat(9)).map(([id, bytes]) => SIZES.put(id, { bytes })),
  key.map((id) => SIZES.delete(id))
)

async function expectToMatchScan(records: Records): Promise<void> {
  const all = (await Array.fromAsync(records.list(REQUESTS))).flat().map(([, each]) => each)
  for (const owner of OWNERS) {
    const own = all.filter((each) => each.owner === owner)
    const live = own.filter(({ failure }) => failure === '')
    const keys = [...new Set(live.map(({ cid }) => pinKey(cid)))]
    const sizes = await records.getMany(SIZES, keys)
    expect(await records.index.usage(owner)).toEqual({
      pins: own.length,
      failed: own.length - live.length,
      bytes: sizes.reduce((sum, size) => sum + (size?.bytes ?? 0), 0),
      inProgress: sizes.filter((size) => size === undefined).length
    })
    for (const cid of CIDS) {
      expect((await records.index.owners(pinKey(cid))).includes(owner)).toBe(keys.includes(pinKey(cid)))
      expect(await records.index.requestIds(owner, pinKey(cid))).toEqual(
        own.filter((each) => each.cid.equals(cid)).map(({ id }) => id)
      )
    }
  }
}

it('agrees with a scan of the records after any commits, and after a rebuild', async () => {
  await fc.assert(
    fc.property(fc.array(fc.array(change)), async (commits) => {
      const datastore = memoryDatastore()
      const records = new Records({ datastore, logger: nullLogger })
      await startAll([datastore, records])
      try {
        for (const changes of commits) await records.change(changes)
        await expectToMatchScan(records)
        await records.index.rebuild(records.entries({ prefix: '' }))
        await expectToMatchScan(records)
      } finally {
        await stopAll([datastore, records])
      }
    })
  )
})

it('counts removed content for its last owner until the grace period ends', async () => {
  using now = jest.spyOn(Date, 'now').mockReturnValue(0)
  const datastore = memoryDatastore()
  const cid = testCid(1)
  const records = new Records({ datastore, logger: nullLogger, gracePeriod: 60_000 })
  await startAll([datastore, records])
  await records.caughtUp()
  const removed = (): Promise<unknown[]> =>
    Promise.all(OWNERS.map(async (owner) => (await records.index.usage(owner)).removedBytes))
  try {
    const all = OWNERS.map((owner) => ({ ...PinRequest.zero(), owner, cid, id: '0'.repeat(24) }))
    await records.change([
      SIZES.put(pinKey(cid), { bytes: 7 }),
      ...all.map((each) => REQUESTS.put(requestKey(each), each))
    ])
    for (const each of all) await records.change([REQUESTS.delete(requestKey(each))])
    now.mockReturnValue(59_999)
    expect(await removed()).toEqual([undefined, 7])
    now.mockReturnValue(60_000)
    expect(await removed()).toEqual([undefined, undefined])
  } finally {
    await stopAll([datastore, records])
  }
})
