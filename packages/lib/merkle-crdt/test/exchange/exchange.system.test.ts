import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { protocolNetwork } from '@ipfs-cluster/p2p'
import { nullLogger } from '@ipfs-cluster/runtime'
import { frame, libp2pByteStream, readFrames } from '@ipfs-cluster/p2p'
import type { ByteStream } from '@ipfs-cluster/p2p'
import { dump, PEER_B, testSet, TestTopic } from '@ipfs-cluster/testing/merkle-crdt/replicas'
import type { TestSet } from '@ipfs-cluster/testing/merkle-crdt/replicas'
import { chainOf, identifyingHost, someCid } from '@ipfs-cluster/testing/merkle-crdt/support'
import { TcpLink } from '@ipfs-cluster/testing/p2p/tcp-link'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it } from '@jest/globals'
import type { Libp2p } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import type { CID } from 'multiformats/cid'
import { blockIdOf, deltaExchange, DELTAS_PROTOCOL } from '../../src/index.ts'
import type { DeltaExchange } from '../../src/index.ts'
import { BITSWAP_PROTOCOLS } from '../../src/exchange/bitswap/defaults.ts'
import { decodeMessage, encodeMessage } from '../../src/exchange/bitswap/message.ts'
import { decodeResponse, encodeRequest, encodeResponse, EndStatus } from '../../src/exchange/messages.ts'
import { encodeBroadcast } from '../../src/sync/broadcast.ts'

/** A replica with its own libp2p host. */
interface TestPeer extends TestSet {
  readonly libp2p: Libp2p
  readonly exchange: DeltaExchange
  readonly topic: TestTopic
}

const cleanups: (() => Promise<void>)[] = []

afterEach(async () => {
  for (const clean of cleanups.splice(0).reverse()) await clean()
})

interface PeerOptions {
  useDeltasProtocol?: boolean
  privateProtocol?: string
  datastore?: Datastore
  trustedPeers?: string[]
}

async function host(): Promise<Libp2p> {
  const libp2p = await identifyingHost()
  cleanups.push(async () => libp2p.stop())
  return libp2p
}

async function peer({ datastore, trustedPeers, ...init }: PeerOptions = {}): Promise<TestPeer> {
  const libp2p = await host()
  const topic = new TestTopic()
  const exchange = deltaExchange(init)({
    network: protocolNetwork({ libp2p }),
    logger: nullLogger,
    dag: () => replica.set
  })
  const replica = testSet(
    { isTrusted: (from) => trustedPeers?.includes(from) ?? true, repairInterval: 3_600_000 },
    { deltas: exchange, broadcaster: topic.broadcaster('self'), ...(datastore && { datastore }) }
  )
  await replica.datastore.open()
  await exchange.start?.()
  await replica.start()
  const stop = async (): Promise<void> => {
    await replica.stop()
    await exchange.stop?.()
    await libp2p.stop()
  }
  cleanups.push(stop)
  return { ...replica, libp2p, exchange, topic, stop }
}

async function connect(a: { libp2p: Libp2p }, b: { libp2p: Libp2p }): Promise<void> {
  await a.libp2p.dial(b.libp2p.getMultiaddrs())
}

async function put(at: TestSet, count: number, label = 'KEY'): Promise<void> {
  for (let i = 0; i < count; i++) await at.put(`${label} ${i}`, label)
}

/** Announces heads to a peer as if they had arrived by pubsub, and waits until it has fetched what is available. */
function tell(to: TestPeer, heads: readonly CID[]): void {
  to.topic.deliver({ from: PEER_B, data: encodeBroadcast(heads) })
}

const contents = ({ datastore }: TestSet): Promise<Record<string, string>> => dump(datastore, '/c/')

async function untilEqual(one: TestSet, other: TestSet): Promise<void> {
  await until(async () => one.set.size === other.set.size)
  await one.set.settled()
  expect(await contents(one)).toEqual(await contents(other))
}

describe('deltaExchange', () => {
  it('syncs an empty peer as soon as it connects', async () => {
    const full = await peer()
    await put(full, 300)
    const fresh = await peer()
    await connect(fresh, full)
    await untilEqual(fresh, full)
  })

  it('syncs in both directions, and with several heads', async () => {
    const a = await peer()
    const b = await peer()
    await put(a, 40, 'a')
    await put(b, 60, 'b')
    await connect(a, b)
    await until(async () => a.set.size === 100 && b.set.size === 100)
    expect(await contents(a)).toEqual(await contents(b))
    expect(a.set.heads).toHaveLength(2)
  })

  it('falls back to bitswap with a peer that supports nothing else, in both directions', async () => {
    const full = await peer({ useDeltasProtocol: false })
    await put(full, 100)
    const fresh = await peer()
    await connect(fresh, full)
    tell(fresh, full.set.heads)
    await untilEqual(fresh, full)
    const plain = await peer({ useDeltasProtocol: false })
    await connect(plain, fresh)
    tell(plain, fresh.set.heads)
    await untilEqual(plain, full)
  })

  it('sends only what the other side lacks', async () => {
    const a = await peer()
    const b = await peer()
    await put(a, 100, 'both')
    await connect(b, a)
    await untilEqual(b, a)
    await b.libp2p.hangUp(a.libp2p.peerId)
    await put(a, 50, 'later')
    const { blocks } = a.set
    const read = new Set<string>()
    const get = blocks.get.bind(blocks)
    blocks.get = async (cid, options) => {
      read.add(cid.toString())
      return get(cid, options)
    }
    await connect(b, a)
    await untilEqual(b, a)
    // One more block is read: the head that the other side announced.
    expect(read.size).toBeLessThanOrEqual(51)
  })

  it('waits for a block until a peer has it', async () => {
    const a = await peer()
    const b = await peer()
    await connect(b, a)
    await put(a, 1)
    const [head] = a.set.heads
    const third = await peer()
    const waiting = third.exchange.getBlock(blockIdOf(head!), { signal: AbortSignal.timeout(20_000) })
    await connect(third, a)
    expect((await waiting).from).toBe(a.libp2p.peerId.toString())
    expect((await waiting).block.cid.equals(head)).toBe(true)
    await expect(
      third.exchange.getBlock(blockIdOf(someCid('nobody has it')), { signal: AbortSignal.timeout(50) })
    ).rejects.toMatchObject({ name: 'TimeoutError' })
  })

  it('forwards a block to peers that requested it earlier', async () => {
    const source = await peer()
    const middle = await peer()
    const requester = await peer()
    await put(source, 1)
    const [head] = source.set.heads
    await connect(requester, middle)
    const waiting = requester.exchange.getBlock(blockIdOf(head!), { signal: AbortSignal.timeout(8000) })
    await new Promise((resolve) => setTimeout(resolve, 100))
    await connect(middle, source)
    // Well before the requester would retry by itself.
    expect((await waiting).block.cid.equals(head)).toBe(true)
  })

  it('continues with another peer, or by bitswap, when the provider disconnects', async () => {
    const first = await peer()
    const second = await peer()
    await put(first, 400)
    await connect(second, first)
    await untilEqual(second, first)
    const fresh = await peer()
    let served = 0
    const { blocks } = first.set
    const get = blocks.get.bind(blocks)
    blocks.get = async (cid, options) => {
      if (++served === 150) for (const connection of first.libp2p.getConnections()) connection.abort(new Error('gone'))
      return get(cid, options)
    }
    await connect(fresh, first)
    await until(() => served >= 150)
    await connect(fresh, second)
    await untilEqual(fresh, second)
  })

  it('resumes an interrupted sync after a restart', async () => {
    const full = await peer()
    await put(full, 600)
    const datastore = memoryDatastore()
    const early = await peer({ datastore: keepOpen(datastore) })
    let served = 0
    const { blocks } = full.set
    const get = blocks.get.bind(blocks)
    const enough = new Promise<void>((resolve) => {
      blocks.get = async (cid, options) => {
        if (++served === 200) resolve()
        return get(cid, options)
      }
    })
    await connect(early, full)
    await enough
    await until(async () => early.set.size > 0)
    await early.stop()
    const before = Object.keys(await dump(datastore, '/c/b/blocks/')).length
    expect(before).toBeGreaterThan(0)

    served = 0
    const again = await peer({ datastore: keepOpen(datastore) })
    await connect(again, full)
    await untilEqual(again, full)
    expect(await dump(datastore, '/ts/crdt/c/missing/')).toEqual({})
    if (before < 600) expect(served).toBeLessThan(600 - before + 20)
  })

  it('syncs over a new connection while a dead one is still open', async () => {
    const a = await peer()
    const b = await peer()
    using link = await TcpLink.to(String(a.libp2p.getMultiaddrs()[0]))
    await put(a, 1, 'BEFORE')
    await b.libp2p.dial(multiaddr(link.address))
    await until('they are in sync', () => String(b.set.heads) === String(a.set.heads))
    link.cut()
    await put(a, 1, 'MISSED')
    await b.libp2p.dial(a.libp2p.getMultiaddrs(), { force: true })
    await until('it has the missed change', () => String(b.set.heads) === String(a.set.heads))
    await put(b, 1, 'AFTER')
    await until('the next change is pushed', () => String(b.set.heads) === String(a.set.heads))
  })

  it('fetches by bitswap over a new connection while a dead one is still open', async () => {
    const a = await peer({ useDeltasProtocol: false })
    const b = await peer({ useDeltasProtocol: false })
    using link = await TcpLink.to(String(a.libp2p.getMultiaddrs()[0]))
    const fetchNew = async (label: string): Promise<string | undefined> => {
      await put(a, 1, label)
      const [id = ''] = a.set.heads.map(blockIdOf)
      return (await b.exchange.getBlock(id, { signal: AbortSignal.timeout(20_000) })).from
    }
    await b.libp2p.dial(multiaddr(link.address))
    await fetchNew('BEFORE')
    link.cut()
    const [from] = await Promise.all([fetchNew('AFTER'), b.libp2p.dial(a.libp2p.getMultiaddrs(), { force: true })])
    expect(from).toBe(a.libp2p.peerId.toString())
  })

  it('ignores the heads of an untrusted peer, until it is trusted', async () => {
    const untrusted = await peer()
    await put(untrusted, 3)
    const trustedPeers = [PEER_B]
    const wary = await peer({ trustedPeers })
    await put(wary, 1, 'own')
    await connect(wary, untrusted)
    // The sync in the other direction takes longer than a request for the heads.
    await until(() => untrusted.set.size === 4)
    await wary.set.settled()
    expect(wary.set.size).toBe(1)
    trustedPeers.push(untrusted.libp2p.peerId.toString())
    await until(() => wary.set.size === 4)
  })

  it('pushes new blocks to trusted peers at once, without a broadcast', async () => {
    const a = await peer()
    const b = await peer()
    await put(a, 1, 'before')
    await connect(b, a)
    await untilEqual(b, a)
    // The push stream opens concurrently with the request for the heads.
    await until(async () => {
      await put(a, 1, `try ${a.topic.sent.length}`)
      const before = a.set.size
      await new Promise((resolve) => setTimeout(resolve, 100))
      return b.set.size === before
    })
    await put(a, 100, 'then')
    await untilEqual(b, a)
    await put(b, 100, 'back')
    await untilEqual(a, b)
  })

  it('merges a pushed block that it has requested and no other peer has', async () => {
    const maker = await peer()
    const requester = await peer()
    const [block] = chainOf(1)
    await connect(requester, maker)
    tell(requester, [block!.cid])
    await until(() => maker.exchange.push([block!.bytes]).length > 0)
    await until(async () => (await requester.set.filterMerged([block!.id])).size > 0)
    // The request has ended.
    await requester.set.settled()
  })

  it('pushes nothing to an untrusted peer', async () => {
    const untrusted = await peer()
    const wary = await peer({ trustedPeers: [PEER_B] })
    await connect(untrusted, wary)
    await until(async () => (await untrusted.libp2p.peerStore.get(wary.libp2p.peerId)).protocols.length > 0)
    const connection = untrusted.libp2p.getConnections()[0]
    const stream = libp2pByteStream(await connection!.newStream(DELTAS_PROTOCOL))
    await stream.write(frame(encodeRequest({ kind: 'subscribe' })))
    const answers = await Array.fromAsync(readFrames(stream, 1 << 20), (message) => decodeResponse(message).end)
    expect(answers).toEqual([EndStatus.BUSY])
  })

  it('responds to valid requests only, and reports unknown ones of a newer version', async () => {
    const full = await peer()
    await put(full, 2)
    const raw = await host()
    const connection = await raw.dial(full.libp2p.getMultiaddrs())
    const ask = async (request: Uint8Array): Promise<ReturnType<typeof decodeResponse>> => {
      const stream = libp2pByteStream(await connection.newStream(DELTAS_PROTOCOL))
      await stream.write(frame(request))
      for await (const message of readFrames(stream, 1 << 20)) return decodeResponse(new Uint8Array(message))
      throw new Error('no answer')
    }
    expect(await ask(encodeRequest({ kind: 'heads' }))).toMatchObject({
      heads: full.set.heads,
      end: EndStatus.DONE
    })
    expect((await ask(Uint8Array.of(0x4a, 0))).end).toBe(EndStatus.UNKNOWN_REQUEST)
  })

  it('rejects wrong blocks, and fetches the right ones from other peers', async () => {
    const full = await peer()
    await put(full, 20)
    const liar = await host()
    let asked = 0
    // Supports both protocols, and responds to every request with unrelated blocks.
    await liar.handle(DELTAS_PROTOCOL, async (stream) => {
      const bytes = libp2pByteStream(stream)
      for await (const _ of readFrames(bytes, 1 << 16)) {
        asked++
        await bytes.write(frame(encodeResponse({ blocks: [Buffer.from('wrong')] }))).catch(() => {})
      }
    })
    await liar.handle(BITSWAP_PROTOCOLS[0], async (stream, connection) => {
      for await (const message of readFrames(libp2pByteStream(stream), 1 << 20)) {
        const { wants } = decodeMessage(message)
        const reply = libp2pByteStream(await connection.newStream(BITSWAP_PROTOCOLS[0]))
        const presences = wants.map(({ cid }) => ({ cid, isThere: true }))
        const blocks = wants.map(({ cid }) => ({ prefix: cid.bytes.subarray(0, 4), bytes: Buffer.from('wrong') }))
        const answer = { wants: [], full: false, presences, blocks }
        await reply.write(frame(encodeMessage(answer, { presences: true, prefixes: true })))
      }
    })
    const fresh = await peer()
    await connect(fresh, { libp2p: liar })
    await until(() => asked > 0)
    tell(fresh, full.set.heads)
    await connect(fresh, full)
    await untilEqual(fresh, full)
  })

  it('survives arbitrary input', async () => {
    const full = await peer()
    await put(full, 5)
    const attacker = await host()
    const connection = await attacker.dial(full.libp2p.getMultiaddrs())
    const before = process.memoryUsage().rss
    let state = 1
    const random = (): number => {
      state = (state * 48271) % 0x7fffffff
      return state / 0x7fffffff
    }
    const valid = [
      frame(encodeRequest({ kind: 'range', wanted: full.set.heads, known: [] })),
      frame(encodeMessage(everything(full.set.heads), { presences: true, prefixes: true }))
    ]
    const open = async (protocol: string): Promise<ByteStream> => libp2pByteStream(await connection.newStream(protocol))
    for (let i = 0; i < 200; i++) {
      const stream = await open(i % 2 === 0 ? DELTAS_PROTOCOL : BITSWAP_PROTOCOLS[i % 4]!)
      const message = hostile(i, valid, random)
      await stream.write(message).catch(() => {})
      if (i % 3 === 0) await stream.closeWrite().catch(() => {})
      if (i % 3 !== 2) stream.abort(new Error('enough'))
      else await stream.close()
    }
    expect(process.memoryUsage().rss - before).toBeLessThan(200 * 1024 * 1024)
    const fresh = await peer()
    await connect(fresh, full)
    await untilEqual(fresh, full)
  })

  it('can be stopped at any time, and started again', async () => {
    const a = await peer()
    const b = await peer()
    await put(a, 50)
    await connect(b, a)
    await b.exchange.stop?.()
    await b.exchange.stop?.()
    expect(b.libp2p.getProtocols()).not.toContain(DELTAS_PROTOCOL)
    await b.exchange.start?.()
    tell(b, a.set.heads)
    await untilEqual(b, a)
  })
})

/** A datastore that stays open when a peer stops, for use by the next one. */
function keepOpen(datastore: Datastore): Datastore {
  return new Proxy(datastore, {
    get(target, name) {
      if (name === 'close' || name === 'stop') return async () => {}
      const value: unknown = Reflect.get(target, name)
      return typeof value === 'function' ? value.bind(target) : value
    }
  })
}

function everything(heads: readonly CID[]): Parameters<typeof encodeMessage>[0] {
  const wants = heads.map((cid) => ({ cid, kind: 'block' as const, cancel: false, sendDontHave: true }))
  return { wants, full: true, presences: heads.map((cid) => ({ cid, isThere: true })), blocks: [] }
}

/** Random bytes, truncated and mutated messages, and oversized lengths and messages. */
function hostile(i: number, valid: readonly Uint8Array[], random: () => number): Uint8Array {
  const base = Buffer.from(valid[i % valid.length]!)
  switch (i % 5) {
    case 0:
      return Buffer.from(Array.from({ length: Math.floor(random() * 5000) }, () => Math.floor(random() * 256)))
    case 1:
      return base.subarray(0, Math.floor(random() * base.length))
    case 2:
      base[Math.floor(random() * base.length)] = Math.floor(random() * 256)
      return base
    case 3:
      return Buffer.from([0xff, 0xff, 0xff, 0xff, 0x0f])
    default:
      return frame(Buffer.alloc(2 * 1024 * 1024, 0x0a))
  }
}

it('serves a private set to trusted peers only, and without Bitswap', async () => {
  const privateProtocol = '/private/1.0.0'
  const trusted = await peer({ privateProtocol })
  const untrusted = await peer({ privateProtocol })
  const source = await peer({ privateProtocol, trustedPeers: [trusted.libp2p.peerId.toString()] })
  for (const key of ['a', 'b', 'c']) await source.set.put(key, Buffer.from(key))
  for (const { libp2p } of [untrusted, trusted]) await libp2p.dial(source.libp2p.getMultiaddrs())
  await until('the trusted peer has the set', () => trusted.set.size === 3)
  await until('the other peer can ask', () => untrusted.exchange.rangeProviders().length === 1)
  const request = { wanted: source.set.heads, known: [] }
  const blocks = untrusted.exchange.getRange(source.libp2p.peerId.toString(), request, new AbortController())
  await expect(Array.fromAsync(blocks)).rejects.toThrow()
  expect(source.libp2p.getProtocols().filter((protocol) => protocol.includes('bitswap'))).toEqual([])
})
