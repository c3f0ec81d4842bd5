import type { TestNetwork } from '@ipfs-cluster/testing/core/network/networks'
import { TestNetworks } from '@ipfs-cluster/testing/core/network/networks'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, expect, it, jest } from '@jest/globals'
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

async function subscriber({ forwardDelay = 100, historyLength = 100, isTrusted = true } = {}): Promise<Subscriber> {
  const pubsub = { heartbeatInterval: 500, historyLength }
  const network = await networks.start({ pubsub }, undefined, { isTrusted: () => isTrusted })
  const gossip = network.net.libp2p.services.pubsub
  const { mock } = jest.spyOn(
    gossip as unknown as { handleReceivedRpc(from: unknown, rpc: RPC): void },
    'handleReceivedRpc'
  )
  const topic = network.net.pubsub.topic(TOPIC, { forwardDelay })
  let delivered = 0
  topic.subscribe(() => delivered++)
  const counts: Subscriber['counts'] = () => ({
    delivered,
    received: mock.calls.flatMap(([, rpc]) => rpc.messages).length,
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
  ['the publisher is untrusted', { isTrusted: false }, 1],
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
