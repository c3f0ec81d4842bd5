import { emptyPin } from '@ipfs-cluster/api'
import { ipfsConnectorSuite, rawBlock } from '@ipfs-cluster/core/test-suites/ipfs-connector'
import { blockKey, cborBlock } from '@ipfs-cluster/dag'
import { expect, it } from '@jest/globals'
import { VirtualNode } from '../../src/ipfs/virtual-node.ts'

/** The only block that another node provides. */
const REMOTE = { ...rawBlock('remote'), size: 5e6 }

function createNode(capacity = 1e9): VirtualNode {
  return new VirtualNode({
    id: '12D3KooWMAWNNLgRRsWu5Ah4hd6ecnoWGg78kCGpHaY7UAAJiLrF',
    swarm: { find: (key) => (key === blockKey(REMOTE.cid) ? REMOTE : undefined), peers: () => [] },
    addresses: [],
    capacity,
    bandwidth: 1e9,
    roundTrip: 0,
    fetchTimeout: 0
  })
}

ipfsConnectorSuite('VirtualNode', async () => ({ connector: createNode(), close: async () => {} }))

it('counts the simulated size of a download against its capacity', async () => {
  const node = createNode(REMOTE.size)
  await node.pin(emptyPin(REMOTE.cid))
  expect([node.downloaded, node.freeSpace]).toEqual([REMOTE.size, 0])
  await expect(node.putBlocks([rawBlock('more')])).rejects.toThrow('no space left')
})

it('deletes a shared block with its last pin', async () => {
  const node = createNode()
  const roots = ['a', 'b'].map((name) => ({ ...cborBlock([name, REMOTE.cid]), pin: true }))
  await node.putBlocks([REMOTE, ...roots])
  await node.unpin(roots[0]!.cid)
  expect(node.repository.blocks.size).toBe(2)
  await node.unpin(roots[1]!.cid)
  expect(node.repository.size).toBe(0)
})

it('can apply a change although the caller gets an error', async () => {
  const node = createNode()
  for (const event of ['pinned', 'unpinned'] as const) node.events.on(event, () => (node.isUp = false))
  await expect(node.pin(emptyPin(REMOTE.cid))).rejects.toMatchObject({ code: 'ERR_IPFS_UNAVAILABLE' })
  expect(node.repository.pins.size).toBe(1)
  node.isUp = true
  await expect(node.unpin(REMOTE.cid)).rejects.toMatchObject({ code: 'ERR_IPFS_UNAVAILABLE' })
  expect(node.repository.pins.size).toBe(0)
})

it('pins a corrupt block from its cache, and returns wrong bytes until it is replaced', async () => {
  const node = createNode()
  node.cache(REMOTE)
  node.repository.corrupt.add(blockKey(REMOTE.cid))
  await node.pin(emptyPin(REMOTE.cid))
  await node.putBlocks([REMOTE])
  expect(await node.getBlock(REMOTE.cid)).not.toEqual(REMOTE.data)
  expect([node.downloaded, node.repository.verified.size]).toEqual([0, 0])
  await node.replaceBlocks([REMOTE])
  expect(await node.getBlock(REMOTE.cid)).toEqual(REMOTE.data)
  expect(node.repository.verified.size).toBe(1)
})

it('lists a pin whose blocks are lost, but holds it only after their repair', async () => {
  const node = createNode()
  const root = { ...cborBlock([REMOTE.cid]), pin: true }
  await node.putBlocks([REMOTE, root])
  node.repository.loseBlocks()
  expect(await node.pinStatus(emptyPin(root.cid))).toBe('recursive')
  await expect(node.getBlock(root.cid, { isLocal: true })).rejects.toThrow('not found')
  await node.putBlocks([{ ...root, pin: false }])
  expect(node.repository.holds(String(root.cid))).toBe(false)
  await node.putBlocks([REMOTE])
  expect(node.repository.holds(String(root.cid))).toBe(true)
})
