import { TestNetworks } from '@ipfs-cluster/testing/core/network/networks'
import type { TestNetwork } from '@ipfs-cluster/testing/core/network/networks'
import { until } from '@ipfs-cluster/testing/until'
import { stopAll } from '@ipfs-cluster/runtime'
import { afterEach, describe, expect, it } from '@jest/globals'
import { frameHeader } from '@ipfs-cluster/p2p'
import type { ByteStream } from '@ipfs-cluster/p2p'
import { UNTRUSTED_STREAMS } from '../../../src/network/defaults.ts'
import { DHT_PROTOCOL } from '../../../../lib/p2p/src/muxer/defaults.ts'
import type { NetworkInit } from '../../../src/network/index.ts'

const PROTOCOL = '/test/1.0.0'
const TOPIC = 'test.topic'
const MIB = 1024 * 1024

const networks = new TestNetworks()
afterEach(() => networks.stop())

interface Scene {
  victim: TestNetwork
  /** Not connected yet. */
  friend: TestNetwork
  followers: [TestNetwork, ...TestNetwork[]]
}

async function scene(count: number, init: NetworkInit = {}): Promise<Scene> {
  const friend = await networks.start()
  const victim = await networks.start(init, undefined, { isTrusted: (peer) => peer === friend.net.peerId })
  const followers = await Promise.all(Array.from({ length: count }, () => networks.start()))
  for (const { net } of followers) await net.connect(victim.address).catch(() => {})
  return { victim, friend, followers: followers as Scene['followers'] }
}

const isLogged = ({ lines }: TestNetwork, text: string): boolean => lines.some((line) => line.includes(text))

describe('untrusted peers', () => {
  it('cannot take the connections of a trusted one', async () => {
    const limits = { connectionManager: { highWater: 2, lowWater: 1 }, resourceManager: { fileDescriptorsLimit: 1 } }
    const { victim, friend } = await scene(5, limits)
    await until(() => isLogged(victim, 'too many connections'))
    await until(async () => {
      await friend.net.connect(victim.address).catch(() => {})
      return victim.net.connectedPeers().includes(friend.net.peerId)
    })
  })

  it('are turned away above the limit and retry, while a trusted one keeps its connection', async () => {
    const { victim, friend } = await scene(0, { connectionManager: { highWater: 2, lowWater: 1 } })
    await friend.net.connect(victim.address)
    const [connection] = friend.net.libp2p.getConnections()
    // They do not listen, so that only their own dials can connect them.
    const init = { followerMode: true, peerAddresses: [victim.address], listenMultiaddress: [] }
    const trust = { isTrusted: (peer: string) => peer === victim.net.peerId }
    const followers = await Promise.all(Array.from({ length: 5 }, () => networks.start(init, undefined, trust)))
    const admitted = (): TestNetwork[] =>
      followers.filter(({ net }) => victim.net.connectedPeers().includes(net.peerId))
    await until(() => isLogged(victim, 'too many connections') && admitted().length === 3)

    const leaving = admitted()
    await Promise.all(leaving.map(({ net }) => stopAll([net])))
    await until('the others are admitted', () => admitted().filter((each) => !leaving.includes(each)).length === 2)
    expect(connection?.status).toBe('open')
  })

  it('are disconnected if their large requests are reset repeatedly, unlike a trusted one', async () => {
    const { victim, friend, followers } = await scene(1)
    await friend.net.connect(victim.address)
    let resets = 0
    await victim.net.handle(PROTOCOL, (stream) => {
      const reject = async (): Promise<void> => {
        let received = 0
        for await (const { length } of stream) {
          received += length
          if (received >= 100_000) break
        }
        stream.abort(new Error('too large'))
        resets++
      }
      reject().catch(() => {})
    })
    for (const { net } of [friend, followers[0]]) {
      for (let i = 0; i < 3; i++) {
        const before = resets
        await (await net.open(victim.net.peerId, PROTOCOL)).write(new Uint8Array(100_000))
        await until(() => resets > before)
      }
    }
    await until(() => isLogged(victim, `disconnecting the untrusted peer ${followers[0].net.peerId}`))
    await followers[0].net.connect(victim.address).catch(() => {})
    await until(() => victim.net.connectedPeers().join() === friend.net.peerId)
  })

  it('get a limited number of streams, unlike a trusted one', async () => {
    const { victim, friend, followers } = await scene(1)
    await friend.net.connect(victim.address)
    const served = new Map<string, number>()
    await victim.net.handle(PROTOCOL, (_, peer) => served.set(peer, (served.get(peer) ?? 0) + 1))
    const count = UNTRUSTED_STREAMS.perPeer + 10
    for (const { net } of [followers[0], friend]) {
      for (let i = 0; i < count; i++) {
        await net
          .open(victim.net.peerId, PROTOCOL)
          .then((stream) => stream.write(Uint8Array.of(1)))
          .catch(() => {})
      }
    }
    await until(() => served.get(friend.net.peerId) === count)
    expect(served.get(followers[0].net.peerId)).toBeLessThanOrEqual(UNTRUSTED_STREAMS.perPeer)
    expect(victim.lines.filter((line) => line.includes('too many streams'))).toHaveLength(1)
  })

  it.each([
    ['sends what is not read', 'follower'],
    ['does not read what is sent', 'victim']
  ])('lose streams if one %s', async (_, writer) => {
    const { victim, followers } = await scene(1)
    // More than the largest window of a stream.
    const bytes = new Uint8Array(32 * MIB)
    const fill = (stream: ByteStream): void => void stream.write(bytes).catch(() => {})
    await victim.net.handle(PROTOCOL, writer === 'victim' ? fill : () => {})
    for (let i = 0; i < 40; i++) {
      const stream = await followers[0].net.open(victim.net.peerId, PROTOCOL)
      if (writer === 'follower') fill(stream)
      else await stream.write(Uint8Array.of(1))
    }
    await until(() => isLogged(victim, 'too many buffered bytes'))
  })

  it('cannot send large DHT messages', async () => {
    const { victim, followers } = await scene(1)
    const stream = await followers[0].net.open(victim.net.peerId, DHT_PROTOCOL)
    const sent = stream.write(Buffer.concat([frameHeader(4 * MIB), new Uint8Array(3 * MIB)]))
    await expect(sent).rejects.toThrow()
  })

  it('cannot keep the messages of a trusted peer out with their own', async () => {
    const { victim, friend, followers } = await scene(1)
    await friend.net.connect(victim.address)
    const senders: string[] = []
    victim.net.pubsub.topic(TOPIC).subscribe(({ from }) => senders.push(from))
    for (const { net } of [followers[0], friend]) {
      const topic = net.pubsub.topic(TOPIC)
      await until(() => topic.subscribers().includes(victim.net.peerId))
      for (let i = 0; i < 8; i++) await topic.publish(new Uint8Array(MIB / 2))
    }
    await until(() => senders.filter((from) => from === friend.net.peerId).length === 8)
    await until(() => isLogged(victim, 'too many pubsub messages'))
    expect(senders.length).toBeLessThan(12)
  })

  it('cannot keep messages from a trusted peer by filling the mesh', async () => {
    // A mesh of one peer at most, and no heartbeat that would announce the message to others.
    const { victim, friend, followers } = await scene(1, { pubsub: { dFactor: 1 / 12, heartbeatInterval: 600_000 } })
    const topic = victim.net.pubsub.topic(TOPIC)
    topic.subscribe(() => {})
    followers[0].net.pubsub.topic(TOPIC).subscribe(
      () => {},
      () => false
    )
    await until(() => victim.net.libp2p.services.pubsub.getMeshPeers(TOPIC).length > 0)
    let received = 0
    friend.net.pubsub.topic(TOPIC).subscribe(() => received++)
    await friend.net.connect(victim.address)
    await until(() => topic.subscribers().includes(friend.net.peerId))
    await topic.publish(Uint8Array.of(1))
    await until(() => received === 1)
    expect(victim.net.libp2p.services.pubsub.getMeshPeers(TOPIC)).toEqual([followers[0].net.peerId])
  })
})
