import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { expect, it } from '@jest/globals'

const peer = new ServedPeer()

it.each(['-1', '1.5', `${2n ** 63n}`, `${2n ** 63n - 1n}`])('rejects the size hint %s', async (hint) => {
  const { status, text } = await peer.root.add('content', `size-hint=${hint}`)
  expect([status, text]).toEqual([400, expect.stringContaining('size-hint')])
})

it('ignores a size hint for quotas', async () => {
  const user = await peer.user({ maxBytes: 100 })
  expect((await user.add('small', 'stream-channels=false&size-hint=1000')).status).toBe(200)
  expect((await user.add('x'.repeat(1000), 'stream-channels=false&size-hint=1')).text).toContain('quota exceeded')
})
