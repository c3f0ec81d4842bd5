import type { AbortOptions, MessageStream, MultiaddrConnection } from '@libp2p/interface'
import { AbstractMultiaddrConnection, byteStream } from '@libp2p/utils'
import type { ByteStream, SendResult } from '@libp2p/utils'
import { toError } from '@ipfs-cluster/runtime'
import { followLowerStream } from '../streams/lower-stream.ts'
import { Keystream } from './keystream.ts'

type Bytes = Parameters<MessageStream['send']>[0]

/** Size of the nonce that each side sends first. With the secret it determines the key stream of that direction. */
const NONCE_BYTES = 24

/** First message in both directions: the header of multistream-select with its length. */
const GREETING = Buffer.from('\x13/multistream/1.0.0\n')

/** Options of {@link privateStream}. */
export interface PrivateStreamInit {
  /** Secret of the private network, 32 bytes. */
  secret: Uint8Array
  /** Called with the first message of the other side, which is valid only if it has the same secret. */
  onGreeting?: (isValid: boolean) => void
}

/**
 * Exchanges nonces, and encrypts everything after them (docs/dev/spec/wire.md#12-secret-and-private-network). The
 * connection is aborted if the other side has another secret or none; libp2p alone would report a broken connection,
 * often only after a timeout.
 */
export async function privateStream(
  connection: MultiaddrConnection,
  { secret, onGreeting = () => {} }: PrivateStreamInit,
  options: AbortOptions
): Promise<MessageStream> {
  const nonce = crypto.getRandomValues(new Uint8Array(NONCE_BYTES))
  const bytes = byteStream(connection)
  const [received] = await Promise.all([readNonce(bytes, options), bytes.write(nonce, options)])
  if (isGreeting(received)) {
    const reason = new Error('the other side has no secret')
    onGreeting(false)
    connection.abort(reason)
    throw reason
  }
  bytes.unwrap().unshift(received.subarray(NONCE_BYTES))
  const incoming = new Keystream(secret, received.subarray(0, NONCE_BYTES))
  return new PrivateStream(connection, { incoming, outgoing: new Keystream(secret, nonce), onGreeting })
}

/** @returns the nonce and what follows it, or less if the other side does not encrypt */
async function readNonce(bytes: ByteStream<MultiaddrConnection>, options: AbortOptions): Promise<Uint8Array> {
  let received = Buffer.alloc(0)
  while (received.length < NONCE_BYTES && !isGreeting(received)) {
    const chunk = await bytes.read(options)
    if (chunk === null) throw new Error('the other side closed the connection')
    received = Buffer.concat([received, chunk.subarray()])
  }
  return received
}

function isGreeting(bytes: Uint8Array): boolean {
  return GREETING.equals(bytes.subarray(0, GREETING.length))
}

interface PrivateStreamComponents {
  incoming: Keystream
  outgoing: Keystream
  onGreeting: (isValid: boolean) => void
}

class PrivateStream extends AbstractMultiaddrConnection {
  readonly #connection: MultiaddrConnection
  readonly #components: PrivateStreamComponents
  /** First decrypted bytes; undefined once they have been checked. */
  #greeting: Uint8Array | undefined = new Uint8Array(0)

  constructor(connection: MultiaddrConnection, components: PrivateStreamComponents) {
    const { remoteAddr, direction, log } = connection
    super({ remoteAddr, direction, log: log.newScope('private') })
    this.#connection = connection
    this.#components = components
    connection.addEventListener('message', ({ data }) => this.#receive(data))
    followLowerStream(this, connection)
  }

  override sendData(data: Bytes): SendResult {
    const canSendMore = this.#connection.send(this.#components.outgoing.apply(data.subarray()))
    return { sentBytes: data.byteLength, canSendMore }
  }

  override async sendClose(options?: AbortOptions): Promise<void> {
    await this.#connection.close(options)
  }

  override sendReset(err: Error): void {
    this.#connection.abort(err)
  }

  override sendPause(): void {
    this.#connection.pause()
  }

  override sendResume(): void {
    this.#connection.resume()
  }

  #receive(data: Bytes): void {
    try {
      for (const chunk of data instanceof Uint8Array ? [data] : data) {
        const bytes = this.#components.incoming.apply(chunk)
        this.#checkGreeting(bytes)
        this.onData(bytes)
      }
    } catch (err) {
      this.abort(toError(err))
    }
  }

  #checkGreeting(bytes: Uint8Array): void {
    if (this.#greeting === undefined) return
    this.#greeting = Buffer.concat([this.#greeting, bytes])
    if (this.#greeting.length < GREETING.length) return
    const isValid = isGreeting(this.#greeting)
    this.#greeting = undefined
    this.#components.onGreeting(isValid)
    if (!isValid) throw new Error('the other side has a different secret')
  }
}
