import { expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Namespace } from '../harness/namespace.ts'
import { ctl } from '../harness/peer.ts'
import { ipfsPins } from '../harness/pins.ts'
import { NO_TRASH } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'

needs('go-release').describe('a Go peer, which flushes no blocks,', () => {
  it('justifies a release only a minute after its replica is complete', async () => {
    await using namespace = await Namespace.open()
    await using cluster = new TestCluster({ namespace, env: NO_TRASH })
    const ours = await cluster.add()
    const go = await cluster.add(pathOf('go-release'))
    await cluster.settled()
    const cid = rawCid('moved').toString()
    await ctl(ours, `pin add --wait --rmin 1 --rmax 1 --allocations ${ours.id} ${cid}`)

    const movedAt = performance.now()
    await ctl(ours, `peers drain ${ours.id}`)
    await until(async () => (await ipfsPins(go.ipfsRpc)).includes(cid))
    await until(async () => !(await ipfsPins(ours.ipfsRpc)).includes(cid), 200_000)
    expect(performance.now() - movedAt).toBeGreaterThan(60_000)
  })
})
