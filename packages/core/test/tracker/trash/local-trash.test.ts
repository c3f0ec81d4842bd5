import { Denial, emptyPin, PinRequest, Time } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { encodePin, pinKey } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import type { Datastore } from '@ipfs-cluster/datastore'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import { nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import { FakeIpfsNode } from '@ipfs-cluster/testing/core/peer/fakes'
import { FakeState, PEER, testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { Records } from '../../../src/consensus/records/index.ts'
import { blockId, DENIALS, RELEASES, SIZES } from '../../../src/consensus/records/kinds.ts'
import { asRequested } from '../../../src/state/control.ts'
import { ledgerPrefix } from '../../../src/state/ledger.ts'
import { LocalTrash } from '../../../src/tracker/trash/local-trash.ts'

const HOUR = 3_600_000

const pinOf = (cid: CID): Pin => ({ ...emptyPin(cid), allocations: [PEER] })

let datastore: Datastore
let records: Records
let state: FakeState
let ipfs: FakeIpfsNode
let trash: LocalTrash
let isUploading: boolean
let uptime: number

const keyOf = (n: number): string => pinKey(testCid(n))
const isStored = async (n: number): Promise<boolean> => (await ipfs.pinStatus(pinOf(testCid(n)))) === 'recursive'

async function restart(retention = HOUR): Promise<void> {
  trash = new LocalTrash(
    {
      peerId: PEER,
      datastore,
      state,
      records,
      ipfs,
      isProvisional: () => isUploading,
      track: () => {},
      untrack: () => {}
    },
    retention
  )
  await trash.start()
}

/** Removes a pin that the node holds, as the consensus and the tracker do. */
async function remove(n: number, { bytes = 10, owner = '' } = {}): Promise<void> {
  const key = keyOf(n)
  const pin = owner === '' ? pinOf(testCid(n)) : asRequested(pinOf(testCid(n)))
  const release = RELEASES.put(key, { at: Time.now(), requests: [{ ...PinRequest.zero(), cid: pin.cid, owner }] })
  await records.change([SIZES.put(key, { bytes }), release])
  await ipfs.pin(pin)
  await datastore.batch(trash.outbox([{ key, before: encodePin(pin), after: undefined }]))
  await trash.discard(pin.cid)
  uptime += 1000
}

async function runFor(time: number): Promise<void> {
  uptime += time
  for await (const key of trash.survey({})) await trash.purge(key, { ifDue: true })
}

beforeEach(async () => {
  const now = performance.now.bind(performance)
  jest.spyOn(performance, 'now').mockImplementation(() => now() + uptime)
  uptime = 0
  isUploading = false
  datastore = memoryDatastore()
  records = new Records({ datastore, logger: nullLogger })
  state = new FakeState()
  ipfs = new FakeIpfsNode()
  await startAll([datastore, records])
  await restart()
})

afterEach(async () => {
  jest.restoreAllMocks()
  await stopAll([datastore, records])
})

describe('the trash of a peer', () => {
  it('counts neither downtime nor the wall clock, and keeps its entries if it is turned off', async () => {
    await remove(1)
    await runFor(0.6 * HOUR)
    uptime += 100 * HOUR
    jest.spyOn(Date, 'now').mockReturnValue(Date.now() + 1000 * HOUR)
    await restart(0)
    await runFor(0)
    expect([await isStored(1), trash.usage]).toEqual([true, { pins: 1, bytes: 10 }])
    await runFor(0.6 * HOUR)
    await remove(2)
    expect([await isStored(1), await isStored(2)]).toEqual([false, false])
  })

  it.each(['', '{', 'null', '{"pin":"","dueAt":-1}'])(
    'keeps the content of the damaged entry %j until it is emptied',
    async (text) => {
      await remove(1)
      await datastore.put(ledgerPrefix('trash') + keyOf(1), Buffer.from(text))
      await datastore.put(`${ledgerPrefix('trash-clock')}now`, Buffer.from('1e99'))
      await restart()
      await trash.discard(testCid(1))
      await runFor(1000 * HOUR)
      expect(await isStored(1)).toBe(true)
      await trash.empty([], {})
      expect(await isStored(1)).toBe(false)
    }
  )

  it.each([
    ['is in the pinset again', () => state.put(pinOf(testCid(1)))],
    ['is being uploaded', () => (isUploading = true)]
  ])('does not unpin content that %s', async (_, arrange) => {
    await remove(1)
    arrange()
    await runFor(2 * HOUR)
    expect([await isStored(1), await trash.get(keyOf(1))]).toEqual([true, undefined])
  })

  it('evicts the oldest entries of the owner who has the most', async () => {
    await remove(1, { bytes: 25 })
    for (const n of [2, 3, 4]) await remove(n, { owner: 'alice' })
    expect(await trash.evict(15)).toBe(true)
    expect(await Promise.all([1, 2, 3, 4].map(isStored))).toEqual([true, false, false, true])
  })

  it('purges an entry after a takedown, but not after a denial alone', async () => {
    const cid = testCid(1)
    await remove(1)
    await records.change([DENIALS.put(blockId(cid), { ...Denial.zero(), cid })])
    await runFor(0)
    expect(await isStored(1)).toBe(true)
    await records.change([RELEASES.put(keyOf(1), { at: Time.now(), takedown: cid })])
    await runFor(0)
    expect(await isStored(1)).toBe(false)
  })

  it('lists the pins of the node that are neither in the pinset nor in the trash', async () => {
    await remove(1)
    for (const n of [2, 3]) await ipfs.pin(pinOf(testCid(n)))
    state.put(pinOf(testCid(2)))
    expect((await Array.fromAsync(trash.untracked({}))).flat().map(String)).toEqual([String(testCid(3))])
  })
})
