import type { TestNetwork } from '@ipfs-cluster/testing/core/network/networks'
import { TestNetworks } from '@ipfs-cluster/testing/core/network/networks'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import type { RPC } from '@libp2p/gossipsub/message'
import type { Topic } from '../../src/network/index.ts'
import type { ValidatingGossipSub } from '../../src/network/pubsub/gossip-options.ts'

const TOPIC = 'test.topic'

const networks = new TestNetworks()
afterEach(() => networks.stop())

interface Subscriber extends TestNetwork {
  topic: Topic
  gossip: ValidatingGossipSub
  /** Numbers of delivered messages, of received messages including duplicates, and of IDs received in `IHAVE`. */
  counts(): { delivered: number; received: number; announced: number }
}

async function subscriber({
  forwardDelay = 100,
  historyLength = 100,
  followerMode = false,
  isTrusted = (_: string): boolean => true,
  reachesTrusted = (_: string): boolean => false
} = {}): Promise<Subscriber> {
  const pubsub = { heartbeatInterval: 500, historyLength }
  const network = await networks.start({ pubsub, followerMode }, undefined, { isTrusted })
  const gossip = network.net.libp2p.services.pubsub
  const { mock } = jest.spyOn(
    gossip as unknown as { handleReceivedRpc(from: unknown, rpc: RPC): void },
    'handleReceivedRpc'
  )
  const topic = network.net.pubsub.topic(TOPIC, { forwardDelay, reachesTrusted })
  let delivered = 0
  topic.subscribe(() => delivered++)
  const counts: Subscriber['counts'] = () => ({
    delivered,
    received: mock.calls.flatMap(([, rpc]) => rpc.messages).filter((message) => message.topic === TOPIC).length,
    announced: mock.calls.flatMap(([, rpc]) => rpc.control?.ihave ?? []).flatMap(({ messageIDs }) => messageIDs).length
  })
  return { ...network, topic, gossip, counts }
}

/** Connects each peer to the next one. */
async function chain(...[a, b, ...rest]: Subscriber[]): Promise<void> {
  if (a === undefined || b === undefined) return
  await a.net.connect(b.address)
  await until(() => a.gossip.getMeshPeers(TOPIC).includes(b.net.peerId))
  await until(() => b.gossip.getMeshPeers(TOPIC).includes(a.net.peerId))
  await chain(b, ...rest)
}

it('sends only the ID to a neighbor that is connected to the publisher', async () => {
  const a = await subscriber()
  const b = await subscriber()
  const c = await subscriber()
  await chain(a, b, c, a)
  await a.topic.publish(new Uint8Array(1))
  await until(() => b.counts().announced > 0 && c.counts().announced > 0)
  for (const peer of [b, c]) expect(peer.counts()).toEqual({ delivered: 1, received: 1, announced: 1 })
})

it('reaches distant peers, and announces only on the first hop', async () => {
  const a = await subscriber()
  const b = await subscriber()
  const c = await subscriber()
  const d = await subscriber()
  await chain(a, b, c, d)
  await Promise.all([a.topic.publish(new Uint8Array(1)), a.topic.publish(new Uint8Array(1))])
  await until(() => d.counts().delivered === 2)
  expect(c.counts()).toEqual({ delivered: 2, received: 2, announced: 2 })
  expect(d.counts()).toEqual({ delivered: 2, received: 2, announced: 0 })
})

it.each([
  ['neighbors would ignore such frequent announcements', { forwardDelay: 10 }, 1],
  ['the message could leave the cache before a request', { forwardDelay: 500, historyLength: 6 }, 1],
  ['a response could exceed the frame size', {}, 600_000]
])('forwards in full if %s', async (_, options, size) => {
  const a = await subscriber()
  const b = await subscriber(options)
  const c = await subscriber()
  await chain(a, b, c)
  await a.topic.publish(new Uint8Array(size))
  await until(() => c.counts().delivered > 0)
  expect(c.counts()).toEqual({ delivered: 1, received: 1, announced: 0 })
})

describe('the message of a follower', () => {
  const ids = new Set<string>()
  const isTrusted = (peer: string): boolean => ids.has(peer)
  const follower = (): Promise<Subscriber> => subscriber({ isTrusted, followerMode: true })
  beforeEach(() => ids.clear())

  async function trusted(): Promise<Subscriber> {
    const peer = await subscriber({ isTrusted })
    ids.add(peer.net.peerId)
    return peer
  }

  /** Waits until the receivers have all that was sent to them so far. A stream keeps its order. */
  async function flush(sender: Subscriber, ...receivers: Subscriber[]): Promise<void> {
    const waiting = new Set(receivers)
    for (const peer of receivers) peer.net.pubsub.topic('flush').subscribe(() => waiting.delete(peer))
    await until(async () => {
      await sender.net.pubsub.topic('flush').publish(new Uint8Array(1), { to: receivers.map(({ net }) => net.peerId) })
      return waiting.size === 0
    })
  }

  it('reaches trusted peers over several hops', async () => {
    const [a, b, c, d] = await Promise.all([follower(), trusted(), trusted(), trusted()])
    await chain(a, b, c, d)
    await a.topic.publish(new Uint8Array(1))
    await until(() => d.counts().delivered > 0)
    for (const peer of [b, c, d]) expect(peer.counts()).toEqual({ delivered: 1, received: 1, announced: 0 })
  })

  it('is neither forwarded nor advertised to other followers', async () => {
    const [a, hub, second, other] = await Promise.all([follower(), trusted(), trusted(), follower()])
    await chain(a, hub, second)
    await chain(hub, other)
    await a.topic.publish(new Uint8Array(1))
    await until(() => second.counts().delivered > 0)
    await flush(hub, other)
    expect(other.counts()).toEqual({ delivered: 0, received: 0, announced: 0 })
    // The heartbeat advertises the cached messages to the subscribers outside the mesh.
    const cache = hub.gossip.mcache as unknown as { getGossipIDs(topics: Set<string>): Map<string, unknown> }
    const advertised = (): number => cache.getGossipIDs(new Set([TOPIC])).size
    expect(advertised()).toBe(0)
    await hub.topic.publish(new Uint8Array(1))
    expect(advertised()).toBe(1)
  })

  it('is relayed by a follower to only one trusted peer', async () => {
    const [a, relay, other] = await Promise.all([follower(), follower(), follower()])
    // They trust no peer, so that they do not pass the message on to each other.
    const [b, c] = await Promise.all([subscriber({ isTrusted: () => false }), subscriber({ isTrusted: () => false })])
    for (const { net } of [b, c]) ids.add(net.peerId)
    for (const peer of [a, b, c, other]) await chain(relay, peer)
    await a.topic.publish(new Uint8Array(1), { to: [relay.net.peerId] })
    await until(() => b.counts().received + c.counts().received > 0)
    await flush(relay, b, c, other)
    expect(b.counts().received + c.counts().received).toBe(1)
    expect(other.counts().received).toBe(0)
  })

  it('is not relayed if its publisher reaches a trusted peer', async () => {
    const [direct, isolated, hub] = await Promise.all([follower(), follower(), trusted()])
    const reachesTrusted = (peer: string): boolean => peer === direct.net.peerId
    const relay = await subscriber({ isTrusted, followerMode: true, reachesTrusted })
    for (const peer of [direct, isolated, hub]) await chain(relay, peer)
    await direct.topic.publish(new Uint8Array(1), { to: [relay.net.peerId] })
    await until(() => relay.counts().delivered > 0)
    await isolated.topic.publish(new Uint8Array(1), { to: [relay.net.peerId] })
    await until(() => hub.counts().received > 0)
    await flush(relay, hub)
    expect(hub.counts().received).toBe(1)
  })

  it('is forwarded to the mesh by a follower that reaches no trusted peer', async () => {
    const [a, b, c] = await Promise.all([follower(), follower(), follower()])
    await chain(a, b, c)
    await a.topic.publish(new Uint8Array(1), { to: [b.net.peerId] })
    await until(() => c.counts().delivered > 0)
    expect(c.counts()).toMatchObject({ delivered: 1, received: 1 })
  })
})
