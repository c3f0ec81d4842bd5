import { randomBytes } from 'node:crypto'
import { privateStream } from '@ipfs-cluster/p2p/encryption'
import type { AbortOptions, ConnectionProtector, MessageStream, MultiaddrConnection } from '@libp2p/interface'
import { DEFAULT_DIAL_TIMEOUT, HANDSHAKE_TIMEOUT } from './defaults.ts'
import { HalfOpenConnections } from './limits/half-open-connections.ts'

/** Maximum number of stored addresses with a wrong secret. */
const MAX_WRONG_SECRET_ADDRESSES = 256

/** Size of the first message of a connection, the header of multistream-select. */
const GREETING_BYTES = 20

/** Handles the first message of a connection, which is valid only if the other side has the same secret. */
type OnGreeting = (isValid: boolean) => void

/** Encrypts connections with the secret of the cluster, and records which peers use another secret. */
export class SecretCheck implements ConnectionProtector {
  readonly #secret: Uint8Array
  readonly #onWrongSecret: (address: string) => void
  /** Addresses whose last outbound connection began with an invalid message. Silence or a reset proves nothing. */
  readonly #wrongSecretAddresses = new Set<string>()
  readonly #halfOpen = new HalfOpenConnections()

  /** @param onWrongSecret - called for inbound connections of peers with another secret */
  constructor(secret: Uint8Array, onWrongSecret: (address: string) => void) {
    this.#secret = secret
    this.#onWrongSecret = onWrongSecret
  }

  /** True if the last dial of the address reached a peer with another secret. */
  hasWrongSecret(address: string): boolean {
    return this.#wrongSecretAddresses.has(address)
  }

  async protect(
    connection: MultiaddrConnection,
    options: AbortOptions = { signal: AbortSignal.timeout(DEFAULT_DIAL_TIMEOUT) }
  ): Promise<MessageStream> {
    const address = connection.remoteAddr.toString()
    const onGreeting =
      connection.direction === 'outbound' ? this.#watchOutbound(address) : this.#watchInbound(connection, address)
    return privateStream(connection, { secret: this.#secret, onGreeting }, options)
  }

  /**
   * Closes silent or slow connections, which would block others: libp2p limits the number of pending inbound
   * connections.
   */
  #watchInbound(connection: MessageStream, address: string): OnGreeting {
    const [, , host = ''] = address.split('/')
    const close = (reason: Error): void => connection.abort(reason)
    const release = this.#halfOpen.add(host, close)
    const timeout = setTimeout(
      () => close(new Error('timed out waiting for a valid message')),
      HANDSHAKE_TIMEOUT
    ).unref()
    const onDecided = (): void => {
      clearTimeout(timeout)
      release()
    }
    connection.addEventListener('close', onDecided)
    const refuse = (): void => {
      this.#onWrongSecret(address)
      // js-libp2p would send no greeting, and the dialer could not distinguish the refusal from a broken link.
      if (connection.status === 'open') connection.send(randomBytes(GREETING_BYTES))
    }
    return (isValid) => (isValid ? onDecided() : refuse())
  }

  #watchOutbound(address: string): OnGreeting {
    this.#wrongSecretAddresses.delete(address)
    return (isValid) => {
      if (!isValid) this.#rememberWrongSecret(address)
    }
  }

  #rememberWrongSecret(address: string): void {
    if (this.#wrongSecretAddresses.size >= MAX_WRONG_SECRET_ADDRESSES) this.#wrongSecretAddresses.clear()
    this.#wrongSecretAddresses.add(address)
  }
}
