import { setTimeout as sleep } from 'node:timers/promises'
import { encodeMetric, METRICS_TOPIC } from '@ipfs-cluster/core/internal-do-not-import/allocation/monitor'
import { privateStream } from '@ipfs-cluster/p2p/encryption'
import { frame, libp2pByteStream, readFrames, STREAM_OPTIONS } from '@ipfs-cluster/p2p'
import type { ByteStream } from '@ipfs-cluster/p2p'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { RPC } from '@libp2p/gossipsub/message'
import { identify } from '@libp2p/identify'
import type { Libp2p, MultiaddrConnection, PrivateKey } from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { ping } from '@libp2p/ping'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import type { Peer } from '../../e2e/harness/peer.ts'

const PROTOCOL = '/meshsub/1.1.0'
const MAX_RPC = 1024 * 1024

/** What each peer publishes, and how often, in milliseconds: the defaults. */
const METRICS = ['ping', 'freespace', 'pinqueue', 'tag:group']
const INTERVAL = 15_000

/** Milliseconds in which a message has reached all peers. */
const SPREAD = 50

/**
 * Other members of a large cluster, as far as one peer can tell: each publishes its metrics, and passes on those of all
 * others. They are connected to that peer only, so that many fit into one process.
 */
export class Neighbours implements AsyncDisposable {
  readonly #members: readonly Neighbour[]
  readonly #ending = new AbortController()

  private constructor(members: readonly Neighbour[]) {
    this.#members = members
    for (const [i, member] of members.entries())
      this.#run(member, (INTERVAL * i) / members.length).catch((err: unknown) => {
        if (!this.#ending.signal.aborted) throw err
      })
  }

  static async join(peer: Peer, count: number): Promise<Neighbours> {
    const members: Neighbour[] = []
    while (members.length < count) members.push(await Neighbour.connect(peer))
    return new Neighbours(members)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ending.abort()
    await Promise.all(this.#members.map((member) => member.stop()))
  }

  async #run(member: Neighbour, delay: number): Promise<void> {
    const { signal } = this.#ending
    await sleep(delay, undefined, { signal })
    for (;;) {
      const messages = await member.measure()
      member.send(messages)
      for (const other of this.#members) {
        if (other !== member) setTimeout(() => other.send(messages), Math.random() * SPREAD).unref()
      }
      await sleep(INTERVAL, undefined, { signal })
    }
  }
}

class Neighbour {
  readonly #host: Libp2p
  readonly #privateKey: PrivateKey
  /** Sequence numbers of messages that the peer has, since it sent them itself. */
  readonly #known = new Set<string>()
  #stream: ByteStream | undefined
  #isInMesh = false
  #sequenceNumber = 0n

  private constructor(host: Libp2p, privateKey: PrivateKey) {
    this.#host = host
    this.#privateKey = privateKey
  }

  static async connect(peer: Peer): Promise<Neighbour> {
    const secret = Buffer.from(peer.env.CLUSTER_SECRET ?? '', 'hex')
    const privateKey = await generateKeyPair('Ed25519')
    const host = await createLibp2p({
      privateKey,
      transports: [tcp()],
      connectionProtector: () => ({
        protect: (connection: MultiaddrConnection, options = {}) => privateStream(connection, { secret }, options)
      }),
      connectionEncrypters: [noise()],
      streamMuxers: [yamux({ streamOptions: STREAM_OPTIONS })],
      connectionMonitor: { enabled: false },
      services: { identify: identify(), ping: ping() }
    })
    const neighbour = new Neighbour(host, privateKey)
    await host.handle(PROTOCOL, (stream) => void neighbour.#receive(libp2pByteStream(stream)).catch(() => {}))
    const connection = await host.dial(multiaddr(peer.swarmAddress))
    neighbour.#stream = libp2pByteStream(await connection.newStream(PROTOCOL))
    neighbour.#write({ subscriptions: [{ subscribe: true, topic: METRICS_TOPIC }], messages: [] })
    return neighbour
  }

  /** Its metrics as signed messages. */
  async measure(): Promise<RPC.Message[]> {
    return Promise.all(METRICS.map((name) => this.#message(name)))
  }

  /** Sends messages that the peer has not sent to this neighbour, if they are neighbours in the mesh. */
  send(messages: readonly RPC.Message[]): void {
    if (!this.#isInMesh) return
    const unknown = messages.filter((message) => !this.#known.has(idOf(message)))
    if (unknown.length > 0) this.#write(...unknown.map((message) => ({ subscriptions: [], messages: [message] })))
  }

  async stop(): Promise<void> {
    await this.#host.stop()
  }

  async #message(name: string): Promise<RPC.Message> {
    const now = BigInt(Date.now()) * 1_000_000n
    const data = encodeMetric({
      name,
      peer: this.#host.peerId.toString(),
      value: '10000000000',
      expire: now + 30_000_000_000n,
      valid: true,
      weight: 0n,
      partitionable: false,
      receivedAt: 0n
    })
    const seqno = Buffer.alloc(8)
    seqno.writeBigUInt64BE(++this.#sequenceNumber)
    const unsigned = { from: this.#host.peerId.toMultihash().bytes, data, seqno, topic: METRICS_TOPIC }
    const signed = Buffer.concat([Buffer.from('libp2p-pubsub:'), RPC.Message.encode(unsigned)])
    return { ...unsigned, signature: await this.#privateKey.sign(signed) }
  }

  /** Writes messages as one packet, as peers do that send them in one turn of the event loop. */
  #write(...messages: readonly RPC[]): void {
    this.#stream?.write(Buffer.concat(messages.map((each) => frame(RPC.encode(each))))).catch(() => {})
  }

  async #receive(stream: ByteStream): Promise<void> {
    for await (const bytes of readFrames(stream, MAX_RPC)) {
      const { messages, control } = RPC.decode(bytes)
      for (const message of messages) this.#known.add(idOf(message))
      if (control !== undefined && control.graft.length > 0) this.#isInMesh = true
      if (control !== undefined && control.prune.length > 0) this.#isInMesh = false
    }
  }
}

function idOf({ from, seqno }: RPC.Message): string {
  return Buffer.concat([from ?? Buffer.alloc(0), seqno ?? Buffer.alloc(0)]).toString('base64')
}
