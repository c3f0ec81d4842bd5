import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { ctl } from '../harness/peer.ts'
import { inRegion, placementScenario, read, untilTagged } from '../replication/policies.shared.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { addRandomFile } from '../harness/replicas.ts'
import { until } from '../harness/until.ts'

needs('go-release', 'kubo').describe('placement policies with a Go peer', () => {
  describe.each(['crdt', 'raft'])('and %s', (consensus) => {
    const stack = new AsyncDisposableStack()
    let cluster: TestCluster
    let kubo: Kubo

    beforeAll(async () => {
      const namespace = stack.use(await Namespace.open())
      kubo = await startKubo(pathOf('kubo'), stack.use(temporaryDirectory()).path, namespace)
      stack.defer(() => kubo.stop())
      cluster = stack.use(new TestCluster({ namespace }))
      const init = ['--consensus', consensus]
      await cluster.add(OUR_BINS, { init, ipfsPort: undefined, env: inRegion('us') })
      await cluster.add(pathOf('go-release'), { init, ipfsPort: kubo.port, env: inRegion('eu') })
      await cluster.add(OUR_BINS, { init, ipfsPort: undefined, env: inRegion('asia') })
      await cluster.settled()
      await untilTagged(cluster)
    })
    afterAll(() => stack.disposeAsync())

    placementScenario(
      () => cluster,
      (peer) => (peer.bins === OUR_BINS ? peer.ipfsRpc : kubo.rpc)
    )

    it('does not send a policy to the Go peer', async () => {
      const { stderr } = await cluster.at(1).ctlOf(OUR_BINS, 'pin', 'add', '--policy', 'eu', 'bafkqaala')
      expect(stderr).toContain('cannot apply a placement policy')
    })

    it('reports no violation after a restart while the holder is down', async () => {
      const holder = cluster.at(1)
      const peer = cluster.at(2)
      await ctl(peer, 'policy add reboot --rmin 1 --require region=eu')
      await addRandomFile(peer, join(peer.directory, 'file'), ['--policy', 'reboot', '--wait'])
      await holder.kill()
      await peer.stop()
      await peer.start()
      await until(async () => !(await read(peer, '/monitor/metrics/tag:region')).includes(holder.id))
      expect(await ctl(peer, 'policy ls')).toMatch(/^reboot +1 replica +1 +1 +0 +0 /m)
      await cluster.join(holder)
    })
  })
})
