import { once } from 'node:events'
import { connect } from 'node:net'
import type { Socket } from 'node:net'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { identify } from '@libp2p/identify'
import type { Libp2p, MessageStream, PrivateKey, StreamMuxerFactory } from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { tcp } from '@libp2p/tcp'
import { multiaddr } from '@multiformats/multiaddr'
import { xsalsa20 } from '@noble/ciphers/salsa.js'
import { createLibp2p } from 'libp2p'
import { SecretCheck } from '../../../packages/core/src/network/secret-check.ts'
import { until } from '../../until.ts'

/** The attacked peer. */
export interface Target {
  /** Listening address, ending in `/p2p/<id>`. */
  address: string
  secret: Uint8Array
  /** Name of the cluster, which is part of the pubsub topic. */
  clusterName: string
  /** True if the target does not trust the attackers, and so may ban them. */
  mayBan?: boolean
}

/** What happens to a socket after the last byte. */
export type SocketEnding = 'end' | 'reset' | 'leave'

/**
 * Maximum number of sockets that an attack keeps open, so that it does not run out of file descriptors before the
 * target.
 */
const MAX_OPEN_SOCKETS = 128

/** Milliseconds that the target has to react to an input. */
export const REACTION_TIME = 25

const NONCE_SIZE = 24

/** The TCP port of the target, for input below the stream layer. */
export class Port {
  readonly #target: Target
  readonly #sockets: Socket[] = []
  readonly #muxer = new FrameSender()
  #muxerHost: Libp2p | undefined

  constructor(target: Target) {
    this.#target = target
  }

  /** Sends bytes on a new connection, without the cluster secret. */
  async send(bytes: Uint8Array, ending: SocketEnding): Promise<void> {
    const socket = await this.#connect()
    if (socket === undefined) return
    socket.resume()
    socket.write(bytes)
    if (ending === 'end') socket.end()
    else if (ending === 'reset') socket.resetAndDestroy()
  }

  /** Sends bytes encrypted with the cluster secret. */
  sendEncrypted(plain: Uint8Array, ending: SocketEnding): Promise<void> {
    return this.send(this.#sealed(plain), ending)
  }

  /**
   * Sends bytes encrypted with the cluster secret, and resolves when the decrypted response contains the expected ones.
   */
  async expectResponse(plain: Uint8Array, expected: Uint8Array): Promise<void> {
    const socket = await this.#connect()
    let answer = Buffer.alloc(0)
    socket?.on('data', (data: Buffer) => (answer = Buffer.concat([answer, data])))
    socket?.write(this.#sealed(plain))
    await until('the port responds', () => {
      const nonce = answer.subarray(0, NONCE_SIZE)
      const sealed = answer.subarray(NONCE_SIZE)
      return (
        sealed.length > 0 && Buffer.from(xsalsa20(this.#target.secret, nonce, sealed)).includes(Buffer.from(expected))
      )
    })
  }

  /** Sends bytes in place of yamux frames, after a valid handshake. */
  async sendToMuxer(bytes: Uint8Array): Promise<void> {
    await this.#withMuxer(bytes, ({ ended }) => Promise.race([ended, sleep(REACTION_TIME)]))
  }

  /** Sends yamux frames, and resolves when the response contains the expected ones. */
  async expectFrames(bytes: Uint8Array, expected: Uint8Array): Promise<void> {
    await this.#withMuxer(bytes, (frames) =>
      until('the muxer responds', () => frames.received.includes(Buffer.from(expected)))
    )
  }

  /** Closes the sockets that attacks left open. */
  async stop(): Promise<void> {
    for (const socket of this.#sockets.splice(0)) socket.destroy()
    await this.#muxerHost?.stop()
  }

  async #withMuxer(bytes: Uint8Array, work: (frames: Frames) => Promise<void>): Promise<void> {
    this.#muxerHost ??= await hostOf(this.#target, await generateKeyPair('Ed25519'), () => this.#muxer)
    this.#muxer.frames = new Frames(bytes)
    const signal = AbortSignal.timeout(2000)
    const connection = await this.#muxerHost
      .dial(multiaddr(this.#target.address), { signal, force: true })
      .catch(() => undefined)
    await work(this.#muxer.frames)
    connection?.abort(new Error('thrown'))
  }

  #sealed(plain: Uint8Array): Uint8Array {
    const nonce = crypto.getRandomValues(new Uint8Array(NONCE_SIZE))
    return Buffer.concat([nonce, xsalsa20(this.#target.secret, nonce, plain)])
  }

  /** @returns undefined if the target refuses the connection */
  async #connect(): Promise<Socket | undefined> {
    const [, , host = '', , port = ''] = this.#target.address.split('/')
    const socket = connect(Number(port), host)
    socket.on('error', () => {})
    this.#sockets.push(socket)
    if (this.#sockets.length > MAX_OPEN_SOCKETS) this.#sockets.shift()?.destroy()
    try {
      await once(socket, 'connect')
      return socket
    } catch {
      return undefined
    }
  }
}

/** A libp2p host that knows the cluster secret. */
export function hostOf({ secret }: Target, privateKey: PrivateKey, muxer: () => StreamMuxerFactory): Promise<Libp2p> {
  return createLibp2p({
    privateKey,
    transports: [tcp()],
    // The connection protector of libp2p leaks the memory of each connection.
    connectionProtector: () => new SecretCheck(secret, () => {}),
    connectionEncrypters: [noise()],
    streamMuxers: [muxer],
    connectionMonitor: { enabled: false },
    connectionGater: { denyDialMultiaddr: () => false },
    services: { identify: identify({ timeout: 30_000 }) }
  })
}

/** Bytes sent in place of yamux frames, and the response. */
class Frames {
  readonly sent: Uint8Array
  received = Buffer.alloc(0)
  readonly #ended = Promise.withResolvers<void>()

  constructor(sent: Uint8Array) {
    this.sent = sent
  }

  /** Resolves when the target has closed the connection. */
  get ended(): Promise<void> {
    return this.#ended.promise
  }

  exchange(connection: MessageStream): void {
    connection.addEventListener('close', () => this.#ended.resolve())
    connection.addEventListener('message', ({ data }) => {
      if (this.received.length < 10_000) this.received = Buffer.concat([this.received, data.subarray()])
    })
    for (let at = 0; at < this.sent.length; at += 60_000) {
      if (connection.status === 'open') connection.send(this.sent.subarray(at, at + 60_000))
    }
  }
}

/** A stream muxer that sends the given bytes and ignores the response. */
class FrameSender implements StreamMuxerFactory {
  readonly protocol = '/yamux/1.0.0'
  /** Input for the next connection. */
  frames = new Frames(new Uint8Array(0))

  createStreamMuxer(connection: MessageStream): ReturnType<StreamMuxerFactory['createStreamMuxer']> {
    this.frames.exchange(connection)
    const muxer = Object.assign(new EventTarget(), {
      protocol: this.protocol,
      streams: [],
      status: 'open',
      createStream: () => Promise.reject(new Error('streams are not supported')),
      abort: () => {},
      close: async () => {},
      listenerCount: () => 0,
      safeDispatchEvent: () => false
    })
    return muxer as unknown as ReturnType<StreamMuxerFactory['createStreamMuxer']>
  }
}

export function sleep(milliseconds: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, milliseconds))
}
