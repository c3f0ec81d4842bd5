import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { startNode } from '@ipfs-cluster/testing/ipfs-node/support'
import { expect, it } from '@jest/globals'

it('reads no block from a deleted file that is still open, until the block is stored again', async () => {
  const { client, post, repo } = await startNode({ profile: 'loopback' })
  const cid = await client.block.put(Buffer.from('sample'))
  const sample = async (): Promise<string> => (await post(`block/get?uncached=true&arg=${cid.toString()}`)).text()
  expect(await sample()).toBe('sample')
  await rm(join(repo, 'blocks/00000001.car'))
  expect(await sample()).toContain('cannot read block')
  await client.block.put(Buffer.from('sample'))
  expect(await sample()).toBe('sample')
})
