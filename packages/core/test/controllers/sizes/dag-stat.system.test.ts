import { ipfsNode } from '@ipfs-cluster/ipfs-node'
import { removeDirectory, temporaryDirectory } from '../../../../lib/runtime/test/helpers/temp-directory.ts'
import { dagStatSuite } from './dag-stat.shared.ts'

dagStatSuite(async () => {
  const repo = await temporaryDirectory()
  const node = await ipfsNode({ repo, profile: 'offline', api: '/ip4/127.0.0.1/tcp/0', gateway: '' })
  return { api: node.apiMultiaddr, stop: () => node.stop().then(() => removeDirectory(repo)) }
})
