import { createYamux } from '@ipfs-cluster/p2p/muxer'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { identify } from '@libp2p/identify'
import type { Libp2p, PrivateKey, Stream } from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { preSharedKey } from '@libp2p/pnet'
import { tcp } from '@libp2p/tcp'
import { multiaddr } from '@multiformats/multiaddr'
import { yamux } from '@libp2p/yamux'
import { createLibp2p } from 'libp2p'
import { ProtobufWriter } from '@ipfs-cluster/p2p/protobuf'
import { SECRET } from './networks.ts'
import { swarmKey } from './swarm-key.ts'

const MESHSUB = '/meshsub/1.1.0'

/** Fields of a pubsub message that override the valid ones. */
export interface Forgery {
  from?: Uint8Array
  signature?: Uint8Array | null
  key?: Uint8Array
  /** Sequence number. @default the next one */
  seqno?: bigint
}

/** A member of the swarm that sends arbitrary pubsub messages, including invalid ones. */
export class RawPeer {
  readonly #host: Libp2p
  readonly #privateKey: PrivateKey
  #stream: Stream | undefined
  #seqno = 1n

  private constructor(host: Libp2p, privateKey: PrivateKey) {
    this.#host = host
    this.#privateKey = privateKey
  }

  /** @param onIgnored - if given, the peer never accepts a pubsub stream, and calls this for each attempt */
  static async connect(address: string, onIgnored?: () => void): Promise<RawPeer> {
    const privateKey = await generateKeyPair('Ed25519')
    const host = await createLibp2p({
      privateKey,
      transports: [tcp()],
      connectionProtector: preSharedKey({ psk: swarmKey(SECRET) }),
      connectionEncrypters: [noise()],
      streamMuxers: [onIgnored === undefined ? createYamux() : ignoringPubsub(onIgnored)],
      connectionMonitor: { enabled: false },
      services: { identify: identify() }
    })
    const peer = new RawPeer(host, privateKey)
    await host.handle(MESHSUB, () => {})
    const connection = await host.dial(multiaddr(address))
    peer.#stream = await connection.newStream(MESHSUB)
    return peer
  }

  get id(): string {
    return this.#host.peerId.toString()
  }

  /** Peer ID in its binary form. */
  get identity(): Uint8Array {
    return this.#host.peerId.toMultihash().bytes
  }

  async stop(): Promise<void> {
    await this.#host.stop()
  }

  /** Sends raw bytes. */
  send(bytes: Uint8Array): void {
    this.#stream?.send(bytes)
  }

  /** Sends a signed message with its length prefix. */
  sendMessage(message: Uint8Array): void {
    const rpc = new ProtobufWriter()
    rpc.bytes(2, message)
    this.send(frame(rpc.finish()))
  }

  async publish(topic: string, data: Uint8Array, forgery: Forgery = {}): Promise<void> {
    const seqno = forgery.seqno ?? this.#seqno++
    const fields = (writer: ProtobufWriter): void => {
      writer.bytes(1, forgery.from ?? this.identity)
      writer.bytes(2, data)
      writer.bytes(3, seqnoBytes(seqno))
      writer.bytes(4, Buffer.from(topic))
    }
    const unsigned = new ProtobufWriter()
    fields(unsigned)
    const bytes = Buffer.concat([Buffer.from('libp2p-pubsub:'), unsigned.finish()])
    const signature = forgery.signature === undefined ? await this.#privateKey.sign(bytes) : forgery.signature
    const message = new ProtobufWriter()
    fields(message)
    if (signature !== null) message.bytes(5, signature)
    if (forgery.key !== undefined) message.bytes(6, forgery.key)
    this.sendMessage(message.finish())
  }
}

/** A yamux that drops the replies that would complete the negotiation of a pubsub stream. */
function ignoringPubsub(onIgnored: () => void): ReturnType<typeof yamux> {
  const factory = yamux()()
  const create = factory.createStreamMuxer.bind(factory)
  factory.createStreamMuxer = (connection) => {
    const muxer = create(connection)
    const accept = muxer.onRemoteStream.bind(muxer)
    muxer.onRemoteStream = (stream) => {
      const send = stream.send.bind(stream)
      stream.send = (data) => {
        if (stream.protocol !== '' || !Buffer.from(data.subarray()).includes(MESHSUB)) return send(data)
        onIgnored()
        return true
      }
      accept(stream)
    }
    return muxer
  }
  return () => factory
}

/** Adds a length prefix. */
export function frame(bytes: Uint8Array): Uint8Array {
  const prefix: number[] = []
  let rest = bytes.length
  for (; rest > 0x7f; rest >>>= 7) prefix.push((rest & 0x7f) | 0x80)
  return Buffer.concat([Uint8Array.of(...prefix, rest), bytes])
}

function seqnoBytes(seqno: bigint): Uint8Array {
  const bytes = Buffer.alloc(8)
  bytes.writeBigUInt64BE(seqno)
  return bytes
}
