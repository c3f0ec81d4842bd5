import { expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Namespace } from '../harness/namespace.ts'
import { ctl } from '../harness/peer.ts'
import { ipfsPins } from '../harness/pins.ts'
import { until } from '../harness/until.ts'

needs('go-release').describe('a takedown', () => {
  it('fails while a Go peer is down, and succeeds when that peer has unpinned the content', async () => {
    await using namespace = await Namespace.open()
    await using cluster = new TestCluster({ namespace })
    const ours = await cluster.add()
    const go = await cluster.add(pathOf('go-release'))
    await cluster.settled()
    const cid = rawCid('taken down').toString()
    await ctl(ours, `pin add --wait --rmin 2 --rmax 2 ${cid}`)

    await go.stop()
    const { code, stdout, stderr } = await ours.ctl('denylist', 'add', '--unpin', cid)
    expect([code, stdout]).toEqual([1, `Denied ${cid}.\n`])
    expect(stderr).toContain('the peer does not respond, and keeps its pins')

    await go.start()
    await until(async () => (await ours.ctl('denylist', 'add', '--unpin', cid)).code === 0)
    expect(await ipfsPins(go.ipfsRpc)).not.toContain(cid)
  })
})
