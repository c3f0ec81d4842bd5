import { falseRoot } from '@ipfs-cluster/testing/core/controllers/sizes/dags'
import { OTHER_PEER, PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { MB, Volunteer } from '@ipfs-cluster/testing/core/tracker/volunteer/volunteer'
import { poll, until } from '@ipfs-cluster/testing/until'
import { describe, expect, it, jest } from '@jest/globals'
import type { Pin } from '@ipfs-cluster/api'
import { diskInformer } from '../../../src/allocation/informer/disk.ts'

function allocatedTo(peer: string, { cid }: Pick<Pin, 'cid'>): Pin {
  return testPin(cid, { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [peer] })
}

/** A volunteer with 20 MB in a cluster of 100 MB. */
async function filled(): Promise<Volunteer> {
  const volunteer = new Volunteer(100)
  await volunteer.start(20)
  await volunteer.settle(18, 20)
  return volunteer
}

function newPinInShare({ share }: Volunteer): Pin {
  for (let i = 0; ; i++) {
    const cid = testCid(1000 + i)
    if (share.exclusion(cid.toString()) === undefined) return testPin(cid)
  }
}

/** Adds a pin of `actual` megabytes, whose root declares a size. @returns its CID */
function putTree(volunteer: Volunteer, seed: number, declared: number, actual = declared): string {
  const { cid, data } = falseRoot([{ cid: testCid(seed) }], declared * MB)
  volunteer.ipfs.rootBlocks.set(cid.toString(), data)
  volunteer.ipfs.sizes.set(cid.toString(), actual * MB)
  return volunteer.state.put(testPin(cid)).cid.toString()
}

describe('a volunteer that knows the sizes', () => {
  it('downloads only the pins that it keeps, and the others once its budget grows', async () => {
    await using volunteer = new Volunteer(0)
    for (let i = 0; i < 40; i++) putTree(volunteer, i, 30)
    for (let i = 0; i < 3; i++) putTree(volunteer, i, 2)
    await volunteer.start(20)
    await volunteer.settle(6)
    expect(volunteer.ipfs.fetched).toBe(6 * MB)
    await volunteer.start(100)
    await volunteer.settle(90, 100)
    expect(volunteer.ipfs.fetched).toBe(volunteer.ipfs.bytes)
  })

  it('prefers the recorded size to the declared one', async () => {
    await using volunteer = new Volunteer(0)
    const repetitive = putTree(volunteer, 1, 500, 3)
    volunteer.recorded.set(repetitive, 3 * MB).set(putTree(volunteer, 2, 1, 500), 500 * MB)
    await volunteer.start(20)
    await volunteer.settle(3)
    expect([volunteer.held, volunteer.ipfs.fetched]).toEqual([[repetitive], 3 * MB])
  })

  it('stops the download of a root that lies', async () => {
    await using volunteer = new Volunteer(0)
    putTree(volunteer, 1, 1, Infinity)
    await volunteer.start(20)
    await until(() => volunteer.ipfs.fetched > 0)
    await volunteer.settle(0)
    expect(volunteer.ipfs.fetched).toBeLessThanOrEqual(23 * MB)
  })
})

describe('a volunteer', () => {
  it('fills its budget and reports the other pins as remote, with a reason', async () => {
    await using volunteer = await filled()
    const { tracker, held, pins, ipfs } = volunteer
    const infos = await Array.fromAsync(tracker.statusAll(0))
    for (const { cid, status } of infos) expect(status).toBe(held.includes(cid.toString()) ? 'pinned' : 'remote')
    expect((await tracker.counts()).statuses).toEqual({ pinned: held.length, remote: 100 - held.length })
    expect(await tracker.holdings()).toMatchObject({ missing: [], retained: [], unlisted: 0 })
    const skipped = pins.find(({ cid }) => !held.includes(cid.toString()))!
    expect((await tracker.explain(skipped.cid)).reason).toContain('outside the share')
    expect(ipfs.collections).toBe(0)
  })

  it('leaves a burst of pins in the pinset, and then counts all of them toward its budget', async () => {
    await using volunteer = new Volunteer(0)
    volunteer.maxBacklog = 4
    await volunteer.start(50)
    for (let n = 0; n < 30; n++) volunteer.put(allocatedTo(PEER, { cid: testCid(n) }))
    expect(volunteer.tracker.queueSize()).toBeLessThanOrEqual(6)
    await volunteer.settle(30)
    expect(volunteer.share.allocatable).toBe(20 * MB)
  })

  it('keeps its pins after a restart, and a subset with a lower budget', async () => {
    await using volunteer = await filled()
    const { held, ipfs } = volunteer
    const { fetched } = ipfs
    await volunteer.start(20)
    await volunteer.settle(18, 20)
    expect(volunteer.held).toEqual(held)
    await volunteer.start(10, { collectsGarbage: true })
    await volunteer.settle(10)
    await until(() => ipfs.collections > 0)
    expect(ipfs.fetched).toBe(fetched)
    await volunteer.start(40)
    await volunteer.settle(36, 40)
    expect(volunteer.held).toEqual(expect.arrayContaining(held))
  })

  it('collects no garbage while its IPFS node has lost the pin of a last replica', async () => {
    await using volunteer = new Volunteer(0)
    const { ipfs, state } = volunteer
    const { cid } = state.put(testPin(testCid(1), { replicationFactorMin: 1, allocations: [PEER] }))
    ipfs.roots.add(cid.toString())
    ipfs.immediate = false
    await volunteer.start(10, { collectsGarbage: true })
    const check = jest.spyOn(volunteer.tracker, 'checkCollectable')
    await until(() => check.mock.calls.length > 0)
    await expect(check.mock.results[0]!.value).rejects.toThrow('would delete')
    expect(ipfs.collections).toBe(0)
  })

  it('follows a pinset that grows and shrinks', async () => {
    await using volunteer = new Volunteer(5)
    await volunteer.start(20)
    await volunteer.settle(5)
    const added = Array.from({ length: 200 }, (_, i) => volunteer.put(testPin(testCid(1000 + i))))
    await volunteer.settle(18, 20)
    for (const { cid } of added) {
      volunteer.state.delete(cid)
      volunteer.tracker.untrack(cid)
    }
    await volunteer.settle(5)
  })

  it.each([
    ['a pin that is larger than the budget', 30, true],
    ['an endless DAG', Infinity, true],
    ['an endless DAG on a node that reports only blocks', Infinity, false]
  ])('skips %s without evicting anything, also after a restart', async (_, megabytes, reportsBytes) => {
    await using volunteer = await filled()
    const { held, ipfs } = volunteer
    Object.assign(ipfs, { reportsBytes, fetched: 0 })
    const { cid } = volunteer.put(newPinInShare(volunteer), megabytes)
    await volunteer.settle(18, 20)
    await volunteer.start(20)
    expect((await volunteer.tracker.explain(cid)).reason).toContain('too large')
    expect(volunteer.held).toEqual(held)
    expect(ipfs.fetched).toBeLessThanOrEqual(5 * MB)
  })

  it('grows past unavailable pins, and keeps its budget when they become available', async () => {
    await using volunteer = new Volunteer(12)
    const { ipfs, pins } = volunteer
    for (const { cid } of pins.slice(0, 5)) ipfs.unavailable.add(cid.toString())
    await volunteer.start(8)
    await poll(() => volunteer.held.length === 7, { timeout: 25_000, describe: () => `${volunteer.held.length} pins` })
    ipfs.unavailable.clear()
    await volunteer.settle(7, 8)
  }, 30_000)

  it('retries a skipped pin with a higher budget', async () => {
    await using volunteer = await filled()
    volunteer.put(newPinInShare(volunteer), 30)
    await volunteer.settle(18, 20)
    await volunteer.start(200)
    await volunteer.settle(130)
  })

  it('fills its budget around pins that do not fit', async () => {
    await using volunteer = new Volunteer(100)
    for (const { cid } of volunteer.pins.slice(0, 20)) volunteer.ipfs.sizes.set(cid.toString(), Infinity)
    await volunteer.start(20)
    await volunteer.settle(18, 20)
  })

  it('reports no more free space than its budget has left for allocated pins', async () => {
    await using volunteer = await filled()
    const ipfs = { repoStat: async () => ({ repoSize: 5n, storageMax: 10n ** 12n }) }
    const informer = diskInformer()({ ipfs, share: volunteer.share })
    expect(await informer.read({})).toMatchObject([{ value: String(20 * MB) }])
    volunteer.put(allocatedTo(PEER, { cid: testCid(1000) }), 25)
    await volunteer.settle(25)
    await until(() => volunteer.share.allocatable === 0)
    expect(await informer.read({})).toMatchObject([{ value: '1' }])
  })

  it('stores allocated pins first, even beyond the budget, and releases them safely', async () => {
    await using volunteer = await filled()
    const cid = testCid(1000)
    volunteer.put(allocatedTo(PEER, { cid }), 25)
    await volunteer.settle(25)
    volunteer.put(allocatedTo(OTHER_PEER, { cid }), 25)
    await until(() => volunteer.tracker.operationTotals().retained === 1)
    expect(volunteer.held).toEqual([cid.toString()])
    volunteer.refusal = undefined
    await volunteer.settle(18, 20)
  })

  it('needs a safe release for an allocated pin that has become a pin for every peer', async () => {
    await using volunteer = await filled()
    const pin = newPinInShare(volunteer)
    for (const version of [allocatedTo(PEER, pin), pin]) {
      volunteer.put(version)
      await volunteer.settle(18, 20)
    }
    await volunteer.start(0)
    await until(() => volunteer.tracker.operationTotals().retained === 1)
    await volunteer.settle(1)
    expect(volunteer.held).toEqual([pin.cid.toString()])
    volunteer.refusal = undefined
    await volunteer.settle(0)
  })

  it('does not evict a pin that was allocated to it just before a crash', async () => {
    await using volunteer = await filled()
    const pin = volunteer.pins.find(({ cid }) => volunteer.ipfs.held.has(cid.toString()))!
    volunteer.state.put(allocatedTo(PEER, pin))
    await volunteer.start(0)
    await volunteer.settle(1)
    expect(volunteer.ipfs.calls).not.toContain(`unpin ${pin.cid.toString()}`)
  })

  it('counts a pin that completed during a crash', async () => {
    await using volunteer = new Volunteer(100)
    volunteer.ipfs.losesReplies = true
    await volunteer.start(20)
    await until(() => volunteer.held.length > 0)
    await volunteer.start(0)
    await volunteer.settle(0)
  })

  it("never removes the pins of the node's owner", async () => {
    await using volunteer = new Volunteer(20)
    const { ipfs, pins } = volunteer
    for (const [i, { cid }] of pins.slice(0, 4).entries()) ipfs.held.set(cid.toString(), i < 3 ? 'recursive' : 'direct')
    const own = new Map(ipfs.held)
    await volunteer.start(100)
    await volunteer.settle(20)
    volunteer.refusal = undefined
    volunteer.put(allocatedTo(OTHER_PEER, pins[0]!))
    volunteer.state.delete(pins[1]!.cid)
    volunteer.tracker.untrack(pins[1]!.cid)
    await volunteer.settle(20)
    await volunteer.start(0)
    await until(() => volunteer.ipfs.held.get(pins[3]!.cid.toString()) === 'direct')
    await volunteer.settle(4)
    expect(ipfs.held).toEqual(own)
  })

  it("keeps content that the node's owner has pinned later", async () => {
    await using volunteer = new Volunteer(3)
    const own = volunteer.pins[0]!.cid.toString()
    await volunteer.start(100)
    await volunteer.settle(3)
    volunteer.ipfs.names.set(own, '')
    await volunteer.start(0)
    await volunteer.settle(1)
    expect([...volunteer.ipfs.held.keys()]).toEqual([own])
  })

  it('applies a first budget to the pins that its own node already has', async () => {
    await using volunteer = new Volunteer(100)
    for (const { cid } of volunteer.pins) volunteer.ipfs.held.set(cid.toString(), 'recursive')
    await volunteer.start(20, { ownsNode: true })
    await volunteer.settle(20)
    expect(volunteer.ipfs.fetched).toBe(0)
  })
})
