import { BitswapClient } from '@ipfs-cluster/testing/ipfs-node/exchange/bitswap/bitswap-client'
import { rawBlock } from '@ipfs-cluster/testing/ipfs-node/exchange/direct/support'
import { form, startNode, until } from '@ipfs-cluster/testing/ipfs-node/support'
import type { TestNode } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it } from '@jest/globals'
import type { Stream } from '@libp2p/interface'
import { CID } from 'multiformats/cid'
import { MAX_MESSAGE_SIZE } from '../../../src/exchange/bitswap/defaults.ts'
import type { Message } from '../../../src/exchange/bitswap/message.ts'

const MIB = 1 << 20

async function nodeWith(blocks: readonly Uint8Array[]): Promise<{ node: TestNode; address: string; cids: CID[] }> {
  const node = await startNode({ profile: 'loopback' })
  const cids: CID[] = []
  for (const block of blocks) {
    const answer = await node.post('block/put?cid-codec=raw', { body: form({ block }) })
    cids.push(CID.parse(((await answer.json()) as { Key: string }).Key))
  }
  return { node, address: node.node.swarmMultiaddrs[0] ?? '', cids }
}

describe('a peer that sends wants by Bitswap', () => {
  it('receives blocks and presences', async () => {
    const small = Buffer.from('small')
    const large = Buffer.alloc(2000, 'large')
    const { address, cids } = await nodeWith([small, large])
    const messages: Message[] = []
    await using client = await BitswapClient.connect(address, (message) => messages.push(message))
    const missing = rawBlock('missing')
    await client.sendWants([...cids, missing.cid], 'have')
    await until(async () => Promise.resolve(messages.length > 0))
    expect(messages[0]?.blocks.map(({ bytes }) => Buffer.from(bytes))).toEqual([small])
    expect(messages[0]?.presences.map(({ cid, have }) => [cid.toString(), have])).toEqual([
      [cids[1]?.toString(), true],
      [missing.cid.toString(), false]
    ])
    await client.sendWants(cids.slice(1))
    await until(async () => Promise.resolve(messages.length > 1))
    expect(messages[1]?.blocks.map(({ bytes }) => Buffer.from(bytes))).toEqual([large])
  })

  it('receives a block that is added after its want', async () => {
    const { node, address } = await nodeWith([])
    const messages: Message[] = []
    await using client = await BitswapClient.connect(address, (message) => messages.push(message))
    const late = rawBlock('late')
    await client.sendWants([late.cid])
    await until(async () => Promise.resolve(messages.some(({ presences }) => presences.length > 0)))
    await node.post('block/put?cid-codec=raw', { body: form({ late: late.bytes }) })
    await until(async () => Promise.resolve(messages.some(({ blocks }) => blocks.length > 0)))
  })

  it('costs little memory if it does not read, and others are served meanwhile', async () => {
    const blocks = Array.from({ length: 60 }, (_, i) => Buffer.alloc(MIB, `block ${i} `))
    const { address, cids } = await nodeWith(blocks)
    const before = process.memoryUsage().rss
    await using nonReading = new AsyncDisposableStack()
    // A host takes five new connections a second from the same address.
    for (let i = 0; i < 4; i++) await nonReading.use(await BitswapClient.connect(address)).sendWants(cids)
    let received = 0
    await using honest = await BitswapClient.connect(address, (message) => (received += message.blocks.length))
    await honest.sendWants(cids)
    await until(async () => Promise.resolve(received === cids.length))
    // The clients that do not read want 240 MiB.
    expect(process.memoryUsage().rss - before).toBeLessThan(200 * MIB)
  })

  it('costs little memory by incomplete messages', async () => {
    const { address, cids } = await nodeWith([Buffer.from('served all the while')])
    await using client = await BitswapClient.connect(address)
    const beginning = new Uint8Array(MIB)
    // Length prefix of 4 MiB.
    beginning.set([0x80, 0x80, 0x80, 0x02])
    expect(MAX_MESSAGE_SIZE).toBe(4 * MIB)
    const before = process.memoryUsage().rss
    const streams: Stream[] = []
    for (let i = 0; i < 30; i++) {
      const stream = await client.open()
      stream.send(beginning)
      streams.push(stream)
    }
    // Of the announced 120 MiB, 64 MiB are accepted: the oldest streams are reset.
    await until(async () => Promise.resolve(streams.filter(({ status }) => status === 'open').length <= 16))
    expect(process.memoryUsage().rss - before).toBeLessThan(250 * MIB)
    let received = 0
    await using honest = await BitswapClient.connect(address, (message) => (received += message.blocks.length))
    await honest.sendWants(cids)
    await until(async () => Promise.resolve(received === 1))
    for (const stream of streams) stream.abort(new Error('the test is over'))
  })
})
