import { randomBytes } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { createIdentity } from '@ipfs-cluster/config'
import type { Network, NetworkComponents } from '@ipfs-cluster/core/network'
import { nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { eventually } from './support.ts'

const PROTOCOL = '/test/echo/1.0.0'

/**
 * Conformance tests for implementations of Network.
 *
 * @param create - creates a network that can reach the other networks from the same function
 */
export function networkSuite(name: string, create: (components: NetworkComponents) => Network): void {
  describe(`${name} as a Network`, () => {
    let running: Network[]
    let a: Network
    let b: Network

    async function start(): Promise<Network> {
      const { id, privateKey } = await createIdentity()
      const network = create({ privateKey, logger: nullLogger })
      running.push(network)
      await startAll([network])
      expect(network.peerId).toBe(id)
      return network
    }

    beforeEach(async () => {
      running = []
      a = await start()
      b = await start()
      expect(await b.connect(a.addresses()[0]!)).toBe(a.peerId)
      await eventually(() => expect(a.connectedPeers()).toEqual([b.peerId]))
    })
    afterEach(() => stopAll(running))

    it('carries streams in both directions, and authenticates the caller', async () => {
      for (const [client, server] of [
        [a, b],
        [b, a]
      ] as const) {
        const callers = await echo(server)
        const bytes = randomBytes(1024 * 1024)
        expect((await roundTrip(client, server, bytes)).equals(bytes)).toBe(true)
        expect(callers).toEqual([client.peerId])
      }
    })

    it('fails a stream of a protocol without a handler', async () => {
      await expect(roundTrip(b, a, Buffer.of(1))).rejects.toThrow()
    })

    it('reports the protocols that a peer adds and removes', async () => {
      const remove = await a.handle(PROTOCOL, (stream) => void stream.close())
      await eventually(async () => expect(await b.protocolsOf(a.peerId)).toContain(PROTOCOL))
      expect(b.supports(a.peerId, PROTOCOL)).toBe(true)
      await remove()
      await eventually(() => expect(b.supports(a.peerId, PROTOCOL)).toBe(false))
    })

    it('tracks the connected peers of a protocol, and opens streams only to them', async () => {
      const events: string[] = []
      const serve = (network: Network): ReturnType<Network['protocolPeers']> =>
        network.protocolPeers({
          protocols: [PROTOCOL],
          maxStreams: 1,
          onStream: (stream, peer, protocol) =>
            void stream.write(Buffer.from(`${peer} ${protocol}`)).then(() => stream.close()),
          onConnect: (peer) => events.push(`connect ${peer}`),
          onConnectionChange: () => {},
          onDisconnect: (peer) => events.push(`disconnect ${peer}`)
        })
      const client = serve(a)
      const server = serve(b)
      await client.start()
      expect(client.all()).toEqual([])
      await expect(client.open(b.peerId, {})).rejects.toMatchObject({ code: 'ERR_PEER_UNREACHABLE' })

      await server.start()
      await eventually(() => expect(new Set(events)).toEqual(new Set([a, b].map(({ peerId }) => `connect ${peerId}`))))
      expect([client.all(), server.has(a.peerId)]).toEqual([[b.peerId], true])
      const { stream, protocol } = await client.open(b.peerId, {})
      expect([protocol, String(await buffer(stream))]).toEqual([PROTOCOL, `${a.peerId} ${PROTOCOL}`])

      await server.stop()
      expect(events).toContain(`disconnect ${a.peerId}`)
      await stopAll([b])
      await eventually(() => expect(events).toContain(`disconnect ${b.peerId}`))
      expect(client.has(b.peerId)).toBe(false)
      await client.stop()
    })

    it('reports a peer that stops, and fails streams to it', async () => {
      const disconnected = new Promise((resolve) => b.on('peer:disconnect', resolve))
      expect(b.connectionId(a.peerId)).toBeDefined()
      await stopAll([a])
      expect(await disconnected).toEqual({ peer: a.peerId })
      expect(b.connectedPeers()).toEqual([])
      expect(b.connectionId(a.peerId)).toBeUndefined()
      await expect(b.open(a.peerId, PROTOCOL)).rejects.toMatchObject({ code: 'ERR_PEER_UNREACHABLE' })
    })

    it('delivers messages with their signer, unless the subscriber rejects the signer', async () => {
      const c = await start()
      await c.connect(a.addresses()[0]!)
      const received = new Set<string>()
      const checked = new Set<string>()
      a.pubsub.topic('test').subscribe(
        ({ from, data }) => received.add(`${from} ${data[0]}`),
        (from) => checked.add(from) && from === b.peerId
      )
      const topics = [b, c].map(({ pubsub }) => pubsub.topic('test'))
      for (const topic of topics) topic.subscribe(() => {})
      // Messages may be lost until the mesh has formed.
      await eventually(async () => {
        for (const topic of topics) await topic.publish(Buffer.of(7, ...randomBytes(8)))
        expect([checked.size, received.size > 0]).toEqual([2, true])
      })
      expect([...received]).toEqual([`${b.peerId} 7`])
    })

    it('sends a message only to the selected subscribers', async () => {
      const c = await start()
      await c.connect(a.addresses()[0]!)
      const topic = a.pubsub.topic('test')
      topic.subscribe(() => {})
      const received = [b, c].map(({ pubsub }) => {
        const messages = new Set<string>()
        // A long delay keeps the subscribers from passing the messages on to each other.
        pubsub
          .topic('test', { forwardDelay: 2 ** 29 })
          .subscribe(({ from, data }) => messages.add(`${from} ${data[0]}`))
        return messages
      })
      await eventually(async () => {
        await topic.publish(Buffer.of(0), { to: [] })
        await topic.publish(Buffer.of(1), { to: [b.peerId] })
        await topic.publish(Buffer.of(2), { to: [c.peerId] })
        await topic.publish(Buffer.of(3), { to: [b.peerId, c.peerId] })
        expect(received).toEqual([1, 2].map((own) => new Set([`${a.peerId} ${own}`, `${a.peerId} 3`])))
      })
    })
  })
}

/** Serves {@link PROTOCOL}, and returns the list to which callers are added. */
async function echo(network: Network): Promise<string[]> {
  const callers: string[] = []
  await network.handle(PROTOCOL, (stream, peer) => {
    callers.push(peer)
    void buffer(stream)
      .then((bytes) => stream.write(bytes))
      .then(() => stream.close())
  })
  return callers
}

async function roundTrip(client: Network, server: Network, bytes: Buffer): Promise<Buffer> {
  const stream = await client.open(server.peerId, PROTOCOL)
  await stream.write(bytes)
  await stream.closeWrite()
  return buffer(stream)
}
