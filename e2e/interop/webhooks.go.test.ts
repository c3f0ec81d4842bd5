import { expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Namespace } from '../harness/namespace.ts'
import { ipfsPins, pin } from '../harness/pins.ts'
import { until } from '../harness/until.ts'

const PINS = 12

needs('go-release').describe('a webhook', () => {
  it('receives the pins that a Go peer accepts and stores', async () => {
    await using namespace = await Namespace.open()
    await using cluster = new TestCluster({ namespace })
    const ours = await cluster.add()
    const go = await cluster.add(pathOf('go-release'))
    await cluster.settled()
    // The mock IPFS node accepts any POST request to this path.
    const port = ours.env['CLUSTER_IPFSHTTP_NODEMULTIADDRESS']!.split('/')[4]
    await ours.ctl('webhook', 'add', '--events', 'pin:complete', `http://127.0.0.1:${port}/api/v0/id`)
    for (let i = 0; i < PINS; i++) await pin(go, rawCid(`pin ${i}`), { replication: '1', 'user-allocations': go.id })
    await until(async () => (await (await fetch(`${ours.rest}/webhooks`)).text()).includes(`"delivered":${PINS},`))
    expect(await ipfsPins(go.ipfsRpc)).toHaveLength(PINS)
  })
})
