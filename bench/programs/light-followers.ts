/**
 * Runs many followers without an IPFS node or a pinset in one process. They do not listen, and connect only to the
 * trusted peers. The argument is a {@link LightFollowersInit} as JSON. The program prints the number of connections of
 * the awake followers when it changes, and exits when its standard input ends.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { emptyPin, Time, VERSION } from '@ipfs-cluster/api'
import { encodeMetric, METRICS_TOPIC } from '@ipfs-cluster/core/internal-do-not-import/allocation/monitor'
import { SERVICES } from '@ipfs-cluster/core/internal-do-not-import/network/rpc'
import { RPC_PROTOCOL, rpcServer, serve } from '@ipfs-cluster/gorpc'
import type { RpcHandlers, RpcNetwork, RpcService, ServedService, defineService } from '@ipfs-cluster/gorpc'
import { frame, libp2pByteStream, readFrames } from '@ipfs-cluster/p2p'
import type { ByteStream } from '@ipfs-cluster/p2p'
import { privateStream } from '@ipfs-cluster/p2p/encryption'
import { coalescingYamux } from '@ipfs-cluster/p2p/muxer'
import { nullLogger } from '@ipfs-cluster/runtime'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { RPC } from '@libp2p/gossipsub/message'
import { identify } from '@libp2p/identify'
import type { Libp2p, MultiaddrConnection, PrivateKey, StreamMuxerFactory } from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { ping } from '@libp2p/ping'
import { tcp } from '@libp2p/tcp'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { crdtTopic } from '../../packages/core/src/consensus/crdt/topic.ts'

export interface LightFollowersInit {
  /** The cluster secret in hexadecimal. */
  secret: string
  /** The multiaddresses of the trusted peers. */
  trusted: readonly string[]
  /** The ping of a real follower. Each light follower sends it with its own ID and IP address. */
  ping: string
  /** The first two octets of the source addresses. Each follower has its own, because peers have limits per host. */
  subnet: string
  awake: number
  /** The number of followers that open their pubsub stream, but publish nothing and accept no stream. */
  silent: number
}

const MESHSUB = '/meshsub/1.1.0'
const TOPICS = [METRICS_TOPIC, crdtTopic('ipfs-cluster')]
const MAX_RPC = 1024 * 1024

/** These times are in milliseconds. The first three are the defaults of a real follower. */
const METRIC_INTERVAL = 15_000
const GRAFT_BACKOFF = 60_000
const SEEN_TTL = 120_000
const DIAL_TIMEOUT = 15_000
const RETRY_DELAY = 1000
const JOIN_INTERVAL = 20

const init = JSON.parse(process.argv[2] ?? '') as LightFollowersInit
const secret = Buffer.from(init.secret, 'hex')
let connections = 0

class LightFollower {
  readonly #host: Libp2p
  readonly #key: PrivateKey
  readonly #id: string
  readonly #ping: string
  /** The outbound pubsub streams by peer. */
  readonly #streams = new Map<string, ByteStream>()
  /** The IDs of the messages of this period and of the one before. */
  #seen = [new Set<string>(), new Set<string>()] as const
  #seqno = BigInt(Date.now()) * 1_000_000n

  private constructor(host: Libp2p, key: PrivateKey, ip: string) {
    this.#host = host
    this.#key = key
    this.#id = host.peerId.toString()
    this.#ping = init.ping.replaceAll(/12D3Koo\w+/g, this.#id).replaceAll(/10\.0\.0\.\d+/g, ip)
  }

  static async start(ip: string, isSilent: boolean): Promise<void> {
    const privateKey = await generateKeyPair('Ed25519')
    const dialOpts = { noDelay: true, localAddress: ip }
    const muxer = coalescingYamux({ maxEarlyStreams: 100 })
    const host = await createLibp2p({
      privateKey,
      transports: [tcp({ dialOpts })],
      connectionProtector: () => ({
        protect: (connection: MultiaddrConnection, options = {}) => privateStream(connection, { secret }, options)
      }),
      connectionEncrypters: [noise()],
      streamMuxers: [isSilent ? () => ignoringStreams(muxer()) : muxer],
      connectionMonitor: { enabled: false },
      services: { identify: identify({ timeout: 30_000 }), ping: ping() }
    })
    const follower = new LightFollower(host, privateKey, ip)
    if (!isSilent) await follower.#serve()
    for (const address of init.trusted) void follower.#stayConnected(address, isSilent)
  }

  async #stayConnected(address: string, isSilent: boolean): Promise<void> {
    for (;;) {
      // A failure is normal while a peer restarts or is overloaded.
      await this.#connect(address, isSilent).catch(() => {})
      await sleep(RETRY_DELAY * (1 + Math.random()))
    }
  }

  /** Resolves when the connection or its pubsub stream is lost. */
  async #connect(address: string, isSilent: boolean): Promise<void> {
    const signal = AbortSignal.timeout(DIAL_TIMEOUT)
    const connection = await this.#host.dial(multiaddr(address), { signal })
    const peer = connection.remotePeer.toString()
    try {
      const stream = libp2pByteStream(await connection.newStream(MESHSUB, { signal }))
      this.#streams.set(peer, stream)
      if (!isSilent) {
        connections++
        this.#send(peer, { subscriptions: TOPICS.map((topic) => ({ subscribe: true, topic })) })
        for (const topic of TOPICS) this.#graft(peer, topic)
      }
      for await (const _ of stream);
    } finally {
      if (this.#streams.delete(peer) && !isSilent) connections--
      connection.abort(new Error('the pubsub stream has ended'))
    }
  }

  async #serve(): Promise<void> {
    const network: RpcNetwork = {
      open: () => Promise.reject(new Error('a light follower makes no calls')),
      handle: async (protocol, handler) => {
        await this.#host.handle(protocol, (stream, from) => handler(libp2pByteStream(stream), String(from.remotePeer)))
        return () => this.#host.unhandle(protocol)
      }
    }
    await network.handle(MESHSUB, (stream, peer) => void this.#receive(stream, peer).catch(() => {}))
    await rpcServer()({ logger: nullLogger, network, isTrusted: () => true, services: servicesOf(this.#id) }).start()
    setInterval(() => (this.#seen = [new Set(), this.#seen[0]]), SEEN_TTL)
    setTimeout(() => {
      void this.#publish()
      setInterval(() => void this.#publish(), METRIC_INTERVAL)
    }, Math.random() * METRIC_INTERVAL)
  }

  /** Discards the messages, but requests missing ones and rejoins the mesh, because both cost the peer traffic. */
  async #receive(stream: ByteStream, peer: string): Promise<void> {
    for await (const bytes of readFrames(stream, MAX_RPC)) {
      const { messages, control } = RPC.decode(bytes)
      for (const message of messages) this.#isNew(idOf(message))
      const messageIDs = control?.ihave.flatMap((each) => each.messageIDs).filter((id) => this.#isNew(id)) ?? []
      if (messageIDs.length > 0) this.#control(peer, { iwant: [{ messageIDs }] })
      for (const { topicID = '', backoff = 0 } of control?.prune ?? []) {
        setTimeout(() => this.#graft(peer, topicID), Math.max(GRAFT_BACKOFF, 1000 * backoff) + METRIC_INTERVAL)
      }
    }
  }

  /** Returns true only the first time for each message ID. */
  #isNew(id: Uint8Array): boolean {
    const text = Buffer.from(id).toString('latin1')
    if (this.#seen.some((period) => period.has(text))) return false
    this.#seen[0].add(text)
    return true
  }

  async #publish(): Promise<void> {
    const expire = BigInt(Date.now() + 2 * METRIC_INTERVAL) * 1_000_000n
    const common = { peer: this.#id, expire, valid: true, weight: 0n, partitionable: false, receivedAt: 0n }
    const metrics = [
      { ...common, name: 'ping', value: this.#ping },
      // The real peers have more disk space, so that they get the allocations.
      { ...common, name: 'freespace', value: '5000000000', weight: 5_000_000_000n },
      { ...common, name: 'pinqueue', value: '0' },
      { ...common, name: 'tag:group', value: 'default', partitionable: true }
    ]
    const messages = await Promise.all(metrics.map((metric) => this.#sign(encodeMetric(metric))))
    for (const message of messages) this.#isNew(idOf(message))
    for (const peer of this.#streams.keys()) this.#send(peer, ...messages.map((each) => ({ messages: [each] })))
  }

  async #sign(data: Uint8Array): Promise<RPC.Message> {
    const seqno = Buffer.alloc(8)
    seqno.writeBigUInt64BE(++this.#seqno)
    const unsigned = { from: this.#host.peerId.toMultihash().bytes, data, seqno, topic: METRICS_TOPIC }
    const signed = Buffer.concat([Buffer.from('libp2p-pubsub:'), RPC.Message.encode(unsigned)])
    return { ...unsigned, signature: await this.#key.sign(signed) }
  }

  #graft(peer: string, topicID: string): void {
    this.#control(peer, { graft: [{ topicID }] })
  }

  #control(peer: string, control: Partial<RPC.ControlMessage>): void {
    this.#send(peer, { control: { ihave: [], iwant: [], graft: [], prune: [], idontwant: [], ...control } })
  }

  /** Sends all frames in one packet, as a real follower does. */
  #send(peer: string, ...rpcs: readonly Partial<RPC>[]): void {
    const bytes = Buffer.concat(rpcs.map((rpc) => frame(RPC.encode(rpc))))
    const stream = this.#streams.get(peer)
    stream?.write(bytes).catch(() => {})
  }
}

function idOf({ from, seqno }: RPC.Message): Uint8Array {
  return Buffer.concat([from ?? Buffer.alloc(0), seqno ?? Buffer.alloc(0)])
}

/** Hides inbound streams from libp2p, so that their protocol negotiation gets no response. */
function ignoringStreams(factory: StreamMuxerFactory): StreamMuxerFactory {
  return {
    protocol: factory.protocol,
    createStreamMuxer(connection) {
      const muxer = factory.createStreamMuxer(connection)
      muxer.addEventListener('stream', (event) => event.stopImmediatePropagation())
      return muxer
    }
  }
}

/** The follower reports every CID as pinned. */
function servicesOf(id: string): ServedService[] {
  const peername = 'light'
  return [
    serveSome(SERVICES.Cluster, {
      Version: async () => ({ version: VERSION }),
      ID: async () => ({
        ...{ id, peername, addresses: [], clusterPeers: [], clusterPeersAddresses: [], error: '' },
        ...{ version: VERSION, commit: '', rpcProtocolVersion: RPC_PROTOCOL, ipfs: { id, addresses: [], error: '' } }
      })
    }),
    serveSome(SERVICES.PinTracker, {
      Status: async (cid) => ({
        ...emptyPin(cid),
        ...{ peer: id, peername, ipfsPeerId: id, ipfsPeerAddresses: [], created: Time.now(), timestamp: Time.now() },
        ...({ status: 'pinned', error: '', attemptCount: 0, priorityPin: false } as const)
      })
    })
  ]
}

/** Methods without a handler are refused. */
function serveSome<D extends Parameters<typeof defineService>[1]>(
  service: RpcService<D>,
  handlers: Partial<RpcHandlers<D>>
): ServedService {
  return serve(service, handlers as RpcHandlers<D>)
}

process.stdin.on('end', () => process.exit(0)).resume()
let printed = 0
setInterval(() => {
  if (connections !== printed) process.stdout.write(`${connections}\n`)
  printed = connections
}, 200)
// The silent followers come first, so that the others have to connect behind them.
for (let n = 0; n < init.silent + init.awake; n++) {
  await LightFollower.start(`${init.subnet}.${Math.floor(n / 250)}.${1 + (n % 250)}`, n < init.silent)
  await sleep(JOIN_INTERVAL)
}
