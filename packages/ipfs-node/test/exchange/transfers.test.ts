import { encodeCarHeader, encodeSectionHeader, rawBlock } from '@ipfs-cluster/dag'
import { frame } from '@ipfs-cluster/p2p'
import { testHost } from '@ipfs-cluster/testing/ipfs-node/exchange/direct/support'
import { form, startNode } from '@ipfs-cluster/testing/ipfs-node/support'
import type { TestNode } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it } from '@jest/globals'
import { multiaddr } from '@multiformats/multiaddr'
import { once } from 'node:events'
import { TRANSFER_PROTOCOL } from '../../src/exchange/transfers.ts'

const BLOCK = rawBlock(Buffer.from('transferred'))

function carOf(data: Uint8Array): Buffer {
  return Buffer.concat([encodeCarHeader([]), encodeSectionHeader(BLOCK.cid.bytes, data.length), data])
}

async function has(node: TestNode): Promise<boolean> {
  return (await node.post(`block/stat?offline=true&arg=${BLOCK.cid.toString()}`)).ok
}

/** @returns `next` resolves with the next line of the receiver, or an empty one at its end */
async function opened(): Promise<{ sender: TestNode; receiver: TestNode; next: () => Promise<string> }> {
  const sender = await startNode({ profile: 'loopback' })
  const receiver = await startNode({ profile: 'loopback' })
  await receiver.post(`swarm/connect?arg=${sender.node.swarmMultiaddrs[0]}`)
  const reader = (await receiver.post(`cluster/receive?arg=${sender.node.peerId}&arg=one`)).body!.getReader()
  const next = async (): Promise<string> =>
    Buffer.from(((await reader.read()).value as Uint8Array | undefined) ?? []).toString()
  expect(await next()).toContain(receiver.node.peerId)
  return { sender, receiver, next }
}

describe('a transfer', () => {
  it('stores blocks only in the receiver, and protects them from garbage collection', async () => {
    const { sender, receiver, next } = await opened()
    await sender.post(`cluster/send?arg=${receiver.node.peerId}&arg=one`, { body: form({ car: carOf(BLOCK.data) }) })
    expect(await next()).toContain('"BlockCount":1')
    await (await receiver.post('repo/gc')).text()
    expect([await has(sender), await has(receiver)]).toEqual([false, true])
  })

  it('is not confirmed if a block does not match its CID', async () => {
    const { sender, receiver, next } = await opened()
    const body = form({ car: carOf(Buffer.from('forged')) })
    await sender.post(`cluster/send?arg=${receiver.node.peerId}&arg=one`, { body })
    expect([await next(), await has(receiver)]).toEqual(['', false])
  })

  it('cannot be claimed by another node that knows its ID', async () => {
    const { sender } = await opened()
    const response = await sender.post(`cluster/send?arg=${sender.node.peerId}&arg=one`, { body: form({ car: 'x' }) })
    expect(await response.text()).toContain('has not opened the transfer')
  })

  it('cannot be pushed into a node', async () => {
    const node = await startNode({ profile: 'loopback' })
    const stream = await (await testHost()).dialProtocol(multiaddr(node.node.swarmMultiaddrs[0]), TRANSFER_PROTOCOL)
    const closed = once(stream, 'close')
    stream.send(Buffer.concat([frame(Buffer.from('one')), carOf(BLOCK.data)]))
    await closed
    expect(await has(node)).toBe(false)
  })
})
