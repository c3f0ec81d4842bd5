import { ipfsNode } from '@ipfs-cluster/ipfs-node'
import { describe } from '@jest/globals'
import type { TestNode } from '../../../helpers/kubo.ts'
import { removeDirectory, temporaryDirectory } from '../../../../../lib/runtime/test/helpers/temp-directory.ts'
import { testCodedFile } from './in-nodes.shared.ts'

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
