import { ipfsNode } from '@ipfs-cluster/ipfs-node'
import { testCodedFile } from '@ipfs-cluster/testing/core/content/import/erasure/in-nodes.shared'
import type { TestNode } from '@ipfs-cluster/testing/core/kubo'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { describe } from '@jest/globals'

async function startEmbedded(): Promise<Omit<TestNode, 'repo'>> {
  const repo = await temporaryDirectory()
  const node = await ipfsNode({ repo, profile: 'offline', api: '/ip4/127.0.0.1/tcp/0', gateway: '' })
  return {
    api: node.apiMultiaddr,
    stop: async () => {
      await node.stop()
      await removeDirectory(repo)
    }
  }
}

describe('a coded file in six embedded nodes', () => {
  testCodedFile(startEmbedded)
})
