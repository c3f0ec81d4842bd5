import { startAll, stopAll } from '@ipfs-cluster/runtime'
import type { TestNetwork } from '@ipfs-cluster/testing/core/network/networks'
import { TestNetworks } from '@ipfs-cluster/testing/core/network/networks'
import { frame, RawPeer } from '@ipfs-cluster/testing/core/network/raw-peer'
import { readVectors } from '@ipfs-cluster/testing/core/state/codec/vectors'
import { TcpLink } from '@ipfs-cluster/testing/p2p/tcp-link'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it } from '@jest/globals'
import { generateKeyPair } from '@libp2p/crypto/keys'
import type { PubsubMessage } from '../../src/network/index.ts'
import { messageId } from '../../src/network/index.ts'

const TOPIC = 'test.topic'

const networks = new TestNetworks()
const rawPeers: RawPeer[] = []

afterEach(async () => {
  await Promise.all(rawPeers.splice(0).map((peer) => peer.stop()))
  await networks.stop()
})

async function rawPeer({ address }: TestNetwork): Promise<RawPeer> {
  const peer = await RawPeer.connect(address)
  rawPeers.push(peer)
  return peer
}

/** A chain of networks, each connected to the previous one. */
async function line(length: number): Promise<TestNetwork[]> {
  const all: TestNetwork[] = []
  for (let i = 0; i < length; i++) {
    const next = await networks.start()
    const previous = all.at(-1)
    if (previous !== undefined) await next.net.connect(previous.address)
    all.push(next)
  }
  return all
}

function listen({ net }: TestNetwork, accept?: (from: string) => boolean): PubsubMessage[] {
  const messages: PubsubMessage[] = []
  net.pubsub.topic(TOPIC).subscribe((message) => messages.push(message), accept)
  return messages
}

const words = (messages: readonly PubsubMessage[]): string[] => messages.map(({ data }) => Buffer.from(data).toString())

/** Publishes until a subscriber receives it, since the mesh takes a moment to form. */
async function publishUntil({ net }: TestNetwork, text: string, heard: () => boolean): Promise<void> {
  await until(`${text} is heard`, async () => {
    await net.pubsub.topic(TOPIC).publish(Buffer.from(text))
    return heard()
  })
}

describe('a peer that stops', () => {
  it('rejoins the mesh as soon as it restarts', async () => {
    const [a, b] = (await line(2)) as [TestNetwork, TestNetwork]
    listen(a)
    const subscribe = (): (() => void) => b.net.pubsub.topic(TOPIC).subscribe(() => {})
    const areNeighbours = (): boolean => meshOf(a).includes(b.net.peerId) && meshOf(b).includes(a.net.peerId)
    const unsubscribe = subscribe()
    await until('they are neighbours', areNeighbours)
    // Components of a peer unsubscribe before its network stops.
    await stopAll([b.net, { stop: unsubscribe }])
    await startAll([b.net])
    subscribe()
    await b.net.connect(a.address)
    const backSince = performance.now()
    await until('they are neighbours again', areNeighbours)
    // Far shorter than the prune backoff for a peer that has left a topic.
    expect(performance.now() - backSince).toBeLessThan(8000)
  })
})

describe('a peer that returns while its old connection is still open', () => {
  it('exchanges messages in both directions, and counts as a new subscriber, once that connection is aborted', async () => {
    const identity = await generateKeyPair('Ed25519')
    const a = await networks.start()
    const before = await networks.start({}, identity)
    const after = await networks.start({}, identity)
    const heardByA = listen(a)
    const heardBefore = listen(before)
    const heardAfter = listen(after)
    using link = await TcpLink.to(a.address)
    await before.net.connect(link.address)
    await publishUntil(a, 'before', () => heardBefore.length > 0)
    const [dead] = a.net.libp2p.getConnections()
    link.cut()
    const subscribers: string[] = []
    a.net.pubsub.topic(TOPIC).onSubscriber((peer) => subscribers.push(peer))
    await after.net.connect(a.address)
    await until('its subscription has arrived', () => subscribers.splice(0).length > 0)
    dead?.abort(new Error('it does not respond'))
    await publishUntil(a, 'there', () => heardAfter.length > 0)
    await publishUntil(after, 'back', () => words(heardByA).includes('back'))
    expect(subscribers).toContain(after.net.peerId)
  })
})

function meshOf({ net }: TestNetwork): string[] {
  return (net.libp2p.services as unknown as { pubsub: { getMeshPeers(topic: string): string[] } }).pubsub.getMeshPeers(
    TOPIC
  )
}

describe('messages', () => {
  it('reach all subscribers, directly or forwarded, and never return', async () => {
    const [a, b, c] = (await line(3)) as [TestNetwork, TestNetwork, TestNetwork]
    const heard = [a, b, c].map((each) => listen(each))
    await publishUntil(a, 'hello', () => (heard[2]?.length ?? 0) > 0)
    expect(heard[2]?.[0]).toEqual({ from: a.net.peerId, data: expect.anything() })
    expect(words(heard[2]?.slice(0, 1) ?? [])).toEqual(['hello'])
    expect(heard[0]).toEqual([])
  })

  it('have the same message ID as on Go peers', async () => {
    const [a, b] = (await line(2)) as [TestNetwork, TestNetwork]
    const ids: [string, string][] = []
    b.net.libp2p.services.pubsub.addEventListener('gossipsub:message', ({ detail: { msg, msgId } }) => {
      if (msg.type !== 'signed') return
      const expected = messageId(msg.from.toMultihash().bytes, msg.sequenceNumber)
      ids.push([Buffer.from(msgId, 'latin1').toString('hex'), Buffer.from(expected).toString('hex')])
    })
    const heard = listen(b)
    await publishUntil(a, 'x', () => heard.length > 0)
    expect(ids.length).toBeGreaterThan(0)
    for (const [seen, expected] of ids) expect(seen).toBe(expected)
  })

  it('of rejected signers are neither delivered nor forwarded', async () => {
    const [a, b, c] = (await line(3)) as [TestNetwork, TestNetwork, TestNetwork]
    const isGood = (from: string): boolean => from !== a.net.peerId
    const heardByB = listen(b, isGood)
    const heardByC = listen(c)
    listen(a)
    await until('both are in the mesh', () => [a, c].every(({ net }) => meshOf(b).includes(net.peerId)))
    await a.net.pubsub.topic(TOPIC).publish(Buffer.from('bad'))
    // A later message on the same stream proves that this one has been processed.
    let isPast = false
    b.net.pubsub.topic('later').subscribe(() => (isPast = true))
    await until('the later message arrives', async () => {
      await a.net.pubsub.topic('later').publish(new Uint8Array(1))
      return isPast
    })
    await publishUntil(b, 'good', () => heardByC.length > 0)
    expect(new Set(words(heardByC))).toEqual(new Set(['good']))
    expect(heardByB).toEqual([])
  })

  it('of Go peers are accepted', async () => {
    const [a] = (await line(1)) as [TestNetwork]
    const peer = await rawPeer(a)
    const [vector] = readVectors('metrics_pubsub.json')
    const heard: PubsubMessage[] = []
    a.net.pubsub.topic('monitor.metrics').subscribe((message) => heard.push(message))
    peer.sendMessage(Buffer.from(String(vector?.extra?.['signed_message_pb_hex']), 'hex'))
    await until('it is heard', () => heard.length === 1)
    expect(Buffer.from(heard[0]?.data ?? []).toString('hex')).toBe(vector?.hex)
    expect(heard[0]?.from).toBe('12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5')
  })

  it('without subscribers succeed; those that are too large fail', async () => {
    const [a] = (await line(1)) as [TestNetwork]
    const topic = a.net.pubsub.topic(TOPIC)
    await topic.publish(Buffer.from('hello?'))
    await expect(topic.publish(new Uint8Array(1024 * 1024))).rejects.toMatchObject({ code: 'ERR_BAD_REQUEST' })
    await networks.stop()
    await expect(topic.publish(Buffer.from('x'))).rejects.toMatchObject({ code: 'ERR_NOT_RUNNING' })
  })

  it('of topics without a subscription are not kept', async () => {
    const [a] = (await line(1)) as [TestNetwork]
    const peer = await rawPeer(a)
    const heard = listen(a)
    const publish = (): Promise<void> => peer.publish('later', Buffer.from('later'), { seqno: 100n })
    await publish()
    await peer.publish(TOPIC, Buffer.from('now'))
    await until('the next message is heard', () => heard.length === 1)
    a.net.pubsub.topic('later').subscribe((message) => heard.push(message))
    // Gossipsub ignores it if it has kept the first copy.
    await publish()
    await until('it is heard', () => heard.length === 2)
    expect(words(heard)).toEqual(['now', 'later'])
  })

  it('are delivered until the subscription ends', async () => {
    const [a, b] = (await line(2)) as [TestNetwork, TestNetwork]
    const first: PubsubMessage[] = []
    const end = b.net.pubsub.topic(TOPIC).subscribe((message) => first.push(message))
    const second = listen(b)
    await publishUntil(a, 'one', () => first.length > 0)
    end()
    const before = first.length
    const already = second.length
    await publishUntil(a, 'two', () => second.length > already)
    expect(first).toHaveLength(before)
  })

  it('are preceded by the notification of new subscribers', async () => {
    const [a, b] = (await line(2)) as [TestNetwork, TestNetwork]
    const peers: string[] = []
    a.net.pubsub.topic(TOPIC).onSubscriber((peer) => peers.push(peer))
    listen(b)
    await until('it is reported', () => peers.length > 0)
    expect(peers).toEqual([b.net.peerId])
    expect(a.net.pubsub.topic(TOPIC).subscribers()).toEqual([b.net.peerId])
  })
})

describe('a malicious member', () => {
  it('is ignored if the signature is missing, invalid, or of another peer', async () => {
    const [a] = (await line(1)) as [TestNetwork]
    const peer = await rawPeer(a)
    const heard = listen(a)
    const publish = (text: string, forgery = {}): Promise<void> => peer.publish(TOPIC, Buffer.from(text), forgery)
    await publish('unsigned', { signature: null })
    await publish('badly signed', { signature: new Uint8Array(64) })
    await publish('signed with a stump', { signature: new Uint8Array(3) })
    await publish('of somebody else', { from: Buffer.from(a.net.libp2p.peerId.toMultihash().bytes) })
    await publish('of a stump', { from: Uint8Array.of(0, 2, 1, 2) })
    await publish('of nobody', { from: new Uint8Array() })
    await publish('with a wrong key', { key: new Uint8Array(40) })
    await publish('fine')
    await until('the genuine message arrives', () => heard.length > 0)
    expect(words(heard)).toEqual(['fine'])
  })

  it('cannot suppress a message by a forged one with the same ID', async () => {
    const [a] = (await line(1)) as [TestNetwork]
    const peer = await rawPeer(a)
    const forger = await rawPeer(a)
    const heard = listen(a)
    const from = peer.identity
    await forger.publish(TOPIC, Buffer.from('forged'), { from, seqno: 100n })
    await forger.publish(TOPIC, Buffer.from('next'))
    await until('the forged message is processed', () => heard.length === 1)
    await peer.publish(TOPIC, Buffer.from('good'), { seqno: 100n })
    await until('the genuine message arrives', () => heard.length === 2)
    expect(words(heard)).toEqual(['next', 'good'])
  })

  it('triggers one signature check per message, however often it sends it', async () => {
    const [a] = (await line(1)) as [TestNetwork]
    const peer = await rawPeer(a)
    const heard = listen(a)
    // Called for the ID of each message with a valid signature.
    const gossip = a.net.libp2p.services.pubsub as unknown as { msgIdFn: (message: unknown) => unknown }
    const identify = gossip.msgIdFn
    let checked = 0
    gossip.msgIdFn = (message) => {
      checked++
      return identify(message)
    }
    for (let copy = 0; copy < 10; copy++) await peer.publish(TOPIC, Buffer.from('again'), { seqno: 100n })
    await peer.publish(TOPIC, Buffer.from('last'))
    await until('all messages arrive', () => heard.length === 2)
    expect({ heard: words(heard), checked }).toEqual({ heard: ['again', 'last'], checked: 2 })
  })

  it('is disconnected after an oversized frame, without effect on others', async () => {
    const [a, b] = (await line(2)) as [TestNetwork, TestNetwork]
    const peer = await rawPeer(a)
    const heard = listen(a)
    peer.send(Uint8Array.of(0xff, 0xff, 0xff, 0x7f))
    for (let i = 0; i < 8; i++) peer.send(new Uint8Array(256 * 1024))
    await publishUntil(b, 'still here', () => heard.length > 0)
    expect(new Set(words(heard))).toEqual(new Set(['still here']))
  })

  it('does no harm with malformed frames', async () => {
    const [a] = (await line(1)) as [TestNetwork]
    const peer = await rawPeer(a)
    const heard = listen(a)
    for (let i = 0; i < 200; i++) peer.send(frame(crypto.getRandomValues(new Uint8Array(i))))
    await peer.publish(TOPIC, Buffer.from('sense'))
    await until('the valid message arrives', () => heard.length > 0)
    expect(words(heard)).toEqual(['sense'])
  })

  it('is rate-limited', async () => {
    const [a] = (await line(1)) as [TestNetwork]
    const peer = await rawPeer(a)
    let heard = 0
    a.net.pubsub.topic(TOPIC).subscribe(() => heard++)
    const count = 60
    const size = 1000 * 1024
    const begin = performance.now()
    for (let i = 0; i < count; i++) await peer.publish(TOPIC, new Uint8Array(size))
    const last: string[] = []
    a.net.pubsub.topic('end').subscribe(({ data }) => last.push(String(data)))
    await until('all messages are processed', async () => {
      await peer.publish('end', Buffer.from('end'))
      return last.length > 0
    })
    expect(heard).toBeGreaterThanOrEqual(32)
    // A burst of 32 MiB, then 2 MiB per second.
    expect(heard).toBeLessThanOrEqual(34 + (2 * (performance.now() - begin)) / 1000)
  })
})

describe('peers that accept no pubsub stream', () => {
  it('do not delay the stream to another peer', async () => {
    const hub = await networks.start()
    const other = await networks.start()
    listen(hub)
    const messages = listen(other)
    const stalled = new Set<number>()
    for (let i = 0; i < 20; i++) rawPeers.push(await RawPeer.connect(hub.address, () => stalled.add(i)))
    await until('a stream is stalled', () => stalled.size > 0)
    const start = performance.now()
    await other.net.connect(hub.address)
    await publishUntil(hub, 'hello', () => messages.length > 0)
    // Each stalled stream takes 10 seconds to time out.
    expect(performance.now() - start).toBeLessThan(20_000)
    await until('all streams are stalled', () => stalled.size === 20)
  })
})
