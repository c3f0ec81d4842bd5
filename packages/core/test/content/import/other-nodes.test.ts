import { ipfsNode } from '@ipfs-cluster/ipfs-node'
import { testSameCids } from '@ipfs-cluster/testing/core/content/import/other-nodes.shared'
import { noise } from '@ipfs-cluster/testing/core/content/import/support'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterAll, describe } from '@jest/globals'

describe('the embedded node', () => {
  let close = async (): Promise<void> => {}
  afterAll(async () => close())

  testSameCids(async () => {
    const repo = await temporaryDirectory()
    const node = await ipfsNode({ repo, profile: 'offline', api: '/ip4/127.0.0.1/tcp/0', gateway: '' })
    close = async () => {
      await node.stop()
      await removeDirectory(repo)
    }
    const [, , host = '', , port = ''] = node.apiMultiaddr.split('/')
    return async (tree, { cidVersion, rawLeaves, chunker }) => {
      const form = new FormData()
      for (const [path, length] of Object.entries(tree)) {
        form.append('file', new Blob([Buffer.from(noise(length, length))]), encodeURIComponent(`d/${path}`))
      }
      const query = new URLSearchParams({ 'cid-version': `${cidVersion}`, 'raw-leaves': `${rawLeaves}`, chunker })
      const answer = await fetch(`http://${host}:${port}/api/v0/add?${query.toString()}`, {
        method: 'POST',
        body: form
      })
      const last = (await answer.text()).trim().split('\n').at(-1) ?? ''
      return (JSON.parse(last) as { Hash: string }).Hash
    }
  }, 100)
})
