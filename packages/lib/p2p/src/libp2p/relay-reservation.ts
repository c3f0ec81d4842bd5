import type { Connection, Listener } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** The part of libp2p's transport manager that a reservation uses. */
export interface Listeners {
  listen(addresses: Multiaddr[]): Promise<void>
  getListeners(): Listener[]
}

/**
 * A reservation on one relay, which adds its address to those of this peer. The relay is chosen by the caller: the
 * library's own search walks the DHT without a pause until it finds one, which in a small network may be never, and it
 * does not retry a relay that has refused.
 */
export class RelayReservation {
  readonly #transports: Listeners
  /** The listener is reused for every attempt, because the relay transport never frees one. */
  #listener: Listener | undefined

  constructor(transports: Listeners) {
    this.#transports = transports
  }

  /** True while the reservation exists, which ends when the connection to the relay closes. */
  get isActive(): boolean {
    return this.#activeListeners().length > 0
  }

  /** @throws Error if the relay refuses or does not respond */
  async reserve({ remoteAddr }: Connection): Promise<void> {
    const address = remoteAddr.encapsulate('/p2p-circuit')
    if (this.#listener !== undefined) {
      await this.#listener.listen(address)
      if (this.#transports.getListeners().includes(this.#listener)) return
      // libp2p ignores the addresses of a listener whose first attempt has failed, so a new listener takes over.
      await this.#listener.close()
    }
    const others = new Set(this.#transports.getListeners())
    const listening = this.#transports.listen([address])
    this.#listener = this.#transports.getListeners().find((listener) => !others.has(listener))
    return listening
  }

  async release(): Promise<void> {
    const active = this.#activeListeners()
    if (this.#listener !== undefined && active.includes(this.#listener)) this.#listener = undefined
    await Promise.all(active.map((listener) => listener.close()))
  }

  /** The library also makes a reservation by itself, when a relay forwards a connection after a restart of this peer. */
  #activeListeners(): Listener[] {
    return this.#transports.getListeners().filter((listener) => listener.getAddrs().some(isRelayed))
  }
}

/** True for an address on a relay. */
export function isRelayed(address: Multiaddr): boolean {
  return address.getComponents().some(({ name }) => name === 'p2p-circuit')
}
