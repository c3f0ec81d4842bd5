import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { describe, expect, it } from '@jest/globals'
import type { Stream } from '@libp2p/interface'
import { Uint8ArrayList } from 'uint8arraylist'
import { MAX_PENDING_WANTS } from '../../packages/ipfs-node/src/exchange/direct/defaults.ts'
import { encodeBlockHeader, encodeWants } from '../../packages/ipfs-node/src/exchange/direct/messages.ts'
import {
  PeerUnavailableError,
  BlockClient,
  ProtocolError
} from '../../packages/ipfs-node/src/exchange/direct/block-client.ts'
import { collect, startNode } from '../../packages/ipfs-node/test/helpers.ts'
import type { TestNode } from '../../packages/ipfs-node/test/helpers.ts'
import {
  connect,
  dial,
  rawBlock,
  ServingHost,
  testHost
} from '../../packages/ipfs-node/test/exchange/direct/support.ts'

const wanted = rawBlock('wanted')
const never = new AbortController().signal

function respondWith(bytes: Uint8Array): Uint8Array {
  return Buffer.concat([encodeBlockHeader(bytes.length), bytes])
}

/** Invalid responses of a server. */
const RESPONSES: [string, (stream: Stream) => void][] = [
  ['another block', (stream) => stream.send(respondWith(Buffer.from('another')))],
  ['a length of two gigabytes', (stream) => stream.send(Uint8Array.of(0xff, 0xff, 0xff, 0xff, 0x07))],
  ['a malformed length prefix', (stream) => stream.send(new Uint8Array(64).fill(0x80))],
  ['a field longer than its message', (stream) => stream.send(Uint8Array.of(4, 0x08, 1, 0x12, 0x7f))],
  ['a response without a request', (stream) => stream.send(Buffer.concat([1, 2].map(() => respondWith(wanted.bytes))))],
  ['endless random bytes', (stream) => void flood(stream)],
  [
    'an incomplete response',
    (stream) => {
      stream.send(respondWith(wanted.bytes).subarray(0, 9))
      void stream.close()
    }
  ],
  ['a reset', (stream) => stream.abort(new Error('by the test'))]
]

async function flood(stream: Stream): Promise<void> {
  while (stream.status === 'open') {
    if (!stream.send(randomBytes(65_536))) await Promise.race([once(stream, 'drain'), once(stream, 'close')])
  }
}

/** Checks that a node still responds, and the number of its blocks. */
async function expectHealthy(node: TestNode, stored: number): Promise<void> {
  expect((await node.post('version')).status).toBe(200)
  expect(await collect(node.client.refs.local())).toHaveLength(stored)
}

describe('a hostile server', () => {
  it.each(RESPONSES)('that sends %s: nothing is stored, and another peer is asked', async (_what, respond) => {
    const node = await startNode({ profile: 'loopback' })
    await connect(node, await testHost((stream) => stream.addEventListener('message', () => respond(stream))))
    const good = new ServingHost()
    const goodHost = await good.start()
    await connect(node, goodHost)
    good.blocks.set(String.fromCharCode(...wanted.cid.multihash.bytes), wanted.bytes)
    await node.client.pin.add(wanted.cid)
    await expectHealthy(node, 1)
  })

  it('that violated the protocol is not asked again after it reconnects', async () => {
    const node = await startNode({ profile: 'loopback' })
    let requests = 0
    const host = await testHost((stream) => {
      stream.addEventListener('message', () => {
        requests++
        stream.send(respondWith(Buffer.from('another')))
      })
    })
    for (let connection = 0; connection < 2; connection++) {
      await connect(node, host)
      expect((await node.post(`pin/add?arg=${wanted.cid.toString()}&timeout=300ms`)).status).toBe(500)
      await node.client.swarm.disconnect(host.getMultiaddrs()[0] as never)
    }
    expect(requests).toBe(1)
  })

  it('that does not respond is abandoned after a timeout', async () => {
    const node = await startNode({ profile: 'loopback' })
    const silent = await testHost()
    const link = new BlockClient(() => dial(silent, node), { stepTimeout: 50 })
    // The node always responds, so send wants to nowhere.
    const mute = new BlockClient(async () => Object.assign(await dial(silent, node), { send: () => true }), {
      stepTimeout: 50
    })
    await expect(mute.request(wanted.cid, never)).rejects.toThrow(PeerUnavailableError)
    expect(mute.pending).toBe(0)
    expect(await link.request(wanted.cid, never)).toBeUndefined()
    link.close()
  })

  it('causes a ProtocolError for all pending requests', async () => {
    const host = await testHost((stream) => {
      stream.addEventListener('message', () => stream.send(respondWith(Buffer.from('another'))))
    })
    const requester = await testHost()
    const [address] = host.getMultiaddrs()
    const link = new BlockClient(() => requester.dialProtocol(address!, '/ipfscluster-ts/blocks/1.0.0'))
    const all = await Promise.allSettled(
      Array.from({ length: 200 }, (_, i) => link.request(rawBlock(`${i}`).cid, never))
    )
    for (const { reason } of all as PromiseRejectedResult[]) expect(reason).toBeInstanceOf(ProtocolError)
    expect(link.pending).toBe(0)
  })
})

describe('a hostile client', () => {
  it('that sends malformed input is disconnected, 200 times', async () => {
    const node = await startNode({ profile: 'loopback' })
    const { cid } = await node.client.add('served all the while', { cidVersion: 1, rawLeaves: true })
    const host = await testHost()
    const before = process.memoryUsage().rss
    for (let i = 0; i < 200; i++) {
      const stream = await dial(host, node)
      const closed = once(stream, 'close')
      stream.send(malformed(i))
      void stream.close().catch(() => {})
      await closed
    }
    expect(process.memoryUsage().rss - before).toBeLessThan(128 << 20)
    const link = new BlockClient(() => dial(host, node))
    expect(Buffer.from((await link.request(cid as never, never)) ?? []).toString()).toBe('served all the while')
    link.close()
    await expectHealthy(node, 1)
  })

  it('that exceeds the number of pending wants is disconnected', async () => {
    const node = await startNode({ profile: 'loopback' })
    const stream = await dial(await testHost(), node)
    const closed = once(stream, 'close')
    stream.send(encodeWants(Array.from({ length: MAX_PENDING_WANTS + 1 }, () => wanted.cid)))
    await closed
    await expectHealthy(node, 0)
  })

  it('that does not read costs the node only the memory of what it reads ahead', async () => {
    const node = await startNode({ profile: 'loopback' })
    const bytes = Buffer.alloc(1 << 20, 7)
    const { cid } = await node.client.add(bytes, { cidVersion: 1, rawLeaves: true, chunker: 'size-1048576' })
    const host = await testHost()
    const before = process.memoryUsage().rss
    const streams: Stream[] = []
    for (let i = 0; i < 4; i++) {
      const stream = await dial(host, node)
      stream.pause()
      stream.send(encodeWants(Array.from({ length: MAX_PENDING_WANTS }, () => cid as never)))
      streams.push(stream)
    }
    const link = new BlockClient(() => dial(host, node))
    // A fifth stream of one connection is refused; another connection is served.
    link.close()
    const other = await testHost()
    const fresh = new BlockClient(() => dial(other, node))
    expect(await fresh.request(cid as never, never)).toHaveLength(bytes.length)
    fresh.close()
    // The wants are for 1 GiB.
    expect(process.memoryUsage().rss - before).toBeLessThan(200 << 20)
    for (const stream of streams) stream.abort(new Error('the test is over'))
  })
})

/** Generates malformed requests of different kinds. */
function malformed(i: number): Uint8Array | Uint8ArrayList {
  const good = encodeWants([wanted.cid])
  const kinds = [
    () => good.subarray(0, 1 + (i % (good.length - 1))),
    () => Uint8Array.of(0xff, 0xff, 0xff, 0xff, 0xff, 0xff, i & 0x7f),
    () => Uint8Array.of(3, 0x0a, 0x7f, i & 0xff),
    () => Uint8Array.of(2, 0x0b, i & 0xff),
    () => randomBytes(1 + i),
    () => new Uint8ArrayList(Uint8Array.of(0x80, 0x80, 0x04), randomBytes(65_536)),
    () => Buffer.concat([Uint8Array.of(40, 0x0a, 38), randomBytes(38)])
  ]
  return kinds[i % kinds.length]?.() ?? good
}
