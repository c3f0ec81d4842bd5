import { quic } from '@chainsafe/libp2p-quic'
import { createYamux } from '@ipfs-cluster/p2p/muxer'
import { noise } from '@libp2p/noise'
import { identify } from '@libp2p/identify'
import type { Connection, Libp2p, Stream } from '@libp2p/interface'
import { tcp } from '@libp2p/tcp'
import { webSockets } from '@libp2p/websockets'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import type { CID } from 'multiformats/cid'
import { BITSWAP_PROTOCOL, MAX_MESSAGE_SIZE } from '../../../../packages/ipfs-node/src/exchange/bitswap/defaults.ts'
import { decodeMessage, encodeWants } from '../../../../packages/ipfs-node/src/exchange/bitswap/message.ts'
import type { Message } from '../../../../packages/ipfs-node/src/exchange/bitswap/message.ts'
import { readMessages } from '../../../../packages/ipfs-node/src/network/stream.ts'

/** Peer that sends wants by Bitswap. */
export class BitswapClient implements AsyncDisposable {
  readonly #host: Libp2p
  readonly #connection: Connection

  private constructor(host: Libp2p, connection: Connection) {
    this.#host = host
    this.#connection = connection
  }

  /** Connects to a node. @param onMessage - called with each response; if absent, responses are not read */
  static async connect(address: string, onMessage?: (message: Message) => void): Promise<BitswapClient> {
    const host = await createLibp2p({
      transports: [address.includes('/quic-v1') ? quic() : address.includes('/ws') ? webSockets() : tcp()],
      connectionEncrypters: [noise()],
      streamMuxers: [createYamux()],
      services: { identify: identify() }
    })
    await host.handle(BITSWAP_PROTOCOL, (stream) => {
      if (onMessage === undefined) stream.pause()
      else readMessages(stream, { maxSize: MAX_MESSAGE_SIZE, onMessage: (bytes) => onMessage(decodeMessage(bytes)) })
    })
    return new BitswapClient(host, await host.dial(multiaddr(address)))
  }

  async open(): Promise<Stream> {
    return this.#connection.newStream(BITSWAP_PROTOCOL, { maxOutboundStreams: 1000 })
  }

  async sendWants(cids: readonly CID[], kind: 'block' | 'have' = 'block'): Promise<void> {
    const stream = await this.open()
    stream.send(encodeWants(cids.map((cid) => ({ cid, kind, sendDontHave: true }))))
    await stream.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#host.stop()
  }
}
