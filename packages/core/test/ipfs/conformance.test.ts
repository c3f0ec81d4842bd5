import { ipfsNode } from '@ipfs-cluster/ipfs-node'
import { setupOf } from '@ipfs-cluster/testing/core/ipfs/conformance.shared'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { ipfsConnectorSuite } from '../../test-suites/ipfs-connector.ts'
import { FakeKubo } from './fake-kubo.ts'

ipfsConnectorSuite('ipfsHttp with a fake node', async () => {
  const node = await FakeKubo.start()
  return setupOf(node.multiaddress, async () => node.stop())
})

ipfsConnectorSuite('ipfsHttp with a node without dag/import', async () => {
  const node = await FakeKubo.start()
  node.on('dag/import', undefined)
  return { ...setupOf(node.multiaddress, async () => node.stop()), lacksImport: true }
})

ipfsConnectorSuite('ipfsHttp with the embedded node', async () => {
  const repo = await temporaryDirectory()
  const loopback = '/ip4/127.0.0.1/tcp/0'
  const node = await ipfsNode({ repo, profile: 'loopback', api: loopback, gateway: '', swarm: [loopback] })
  return setupOf(node.apiMultiaddr, async () => {
    await node.stop()
    await removeDirectory(repo)
  })
})
