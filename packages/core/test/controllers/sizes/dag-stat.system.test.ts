import { ipfsNode } from '@ipfs-cluster/ipfs-node'
import { dagStatSuite } from '@ipfs-cluster/testing/core/controllers/sizes/dag-stat.shared'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'

dagStatSuite(async () => {
  const repo = await temporaryDirectory()
  const node = await ipfsNode({ repo, profile: 'offline', api: '/ip4/127.0.0.1/tcp/0', gateway: '' })
  return { api: node.apiMultiaddr, stop: () => node.stop().then(() => removeDirectory(repo)) }
})
