import { startNode } from '@ipfs-cluster/testing/ipfs-node/support'
import { kuboRpcSuite } from '../test-suites/kubo-rpc.ts'

kuboRpcSuite('the embedded node', async () => {
  const { client, node } = await startNode()
  return { client, peerId: node.peerId }
})
