import { expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Namespace } from '../harness/namespace.ts'
import { untilPinsetsMatch, pinMany } from '../harness/pins.ts'
import { until } from '../harness/until.ts'
import { cidsIn, cidsOf, giveEntries } from '../consensus/invalid-entries.shared.ts'

needs('go-release').describe('a Go peer', () => {
  const goBins = pathOf('go-release')
  it('agrees on the pinset despite invalid entries, and applies their removal', async () => {
    await using namespace = await Namespace.open()
    await using mixed = new TestCluster({ namespace })
    const ours = await mixed.make()
    await giveEntries(ours)
    await mixed.join(ours)
    const theirs = await mixed.add(goBins)
    const cids = await pinMany(theirs, 'good', 3)
    await untilPinsetsMatch([ours], cids, 20_000)
    const hasAll = async (): Promise<boolean> => (await cidsOf(theirs, '/allocations')).length === cids.length
    await until(hasAll)
    expect(await cidsOf(ours, '/allocations')).toEqual(await cidsOf(theirs, '/allocations'))
    await theirs.daemon.waitFor(/bad key \(ignoring\)/)
    await ours.stop()
    expect(await ours.service(['state', 'crdt', 'prune'])).toMatchObject({ code: 0 })
    await mixed.join(ours)
    await pinMany(ours, 'on top of that', 1)
    await until(async () => (await cidsOf(theirs, '/allocations')).length === cids.length + 1)
    // The newest change is merged first: list until the log no longer reports the invalid entry.
    await until(async () => {
      const { length } = theirs.daemon.stderr
      for (let i = 0; i < 2; i++) await cidsOf(theirs, '/allocations')
      return !theirs.daemon.stderr.slice(length).includes('bad key')
    })
    await Promise.all([ours.stop(), theirs.stop()])
    const exported = await ours.service(['state', 'export'])
    const exportedByGo = await theirs.service(['state', 'export'])
    expect(cidsIn(exported.stdout)).toEqual(cidsIn(exportedByGo.stdout))
    expect(exportedByGo.stderr).not.toContain('bad key')
  })
})
