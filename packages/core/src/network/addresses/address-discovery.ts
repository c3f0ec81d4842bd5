import { lookup } from 'node:dns/promises'
import { parseMultiaddr } from '@ipfs-cluster/api'
import type { Multiaddr, PeerId } from '@ipfs-cluster/api'
import { backoff, messageOf, RepeatingTask, withTimeout } from '@ipfs-cluster/runtime'
import type { Logger, Startable } from '@ipfs-cluster/runtime'
import { BOOTSTRAP_TIMEOUT, REBOOTSTRAP_BACKOFF } from '../defaults.ts'

/** Options of an {@link AddressDiscovery}. */
export interface AddressDiscoveryInit {
  /** Addresses without a peer ID. */
  addresses: readonly Multiaddr[]
  log: Logger
  /** True if this peer listens on the address, or is connected to the peer that does. */
  isReached(address: Multiaddr): boolean
  dial(address: Multiaddr, options: { signal: AbortSignal }): Promise<PeerId>
  onReached(peer: PeerId): void
}

/** Address family of each kind of DNS name; 0 stands for both. */
const FAMILIES: Readonly<Record<string, 0 | 4 | 6>> = { dns: 0, dns4: 4, dns6: 6 }

/**
 * Finds peers by addresses without a peer ID. A DNS name stands for every address behind it, and is resolved
 * periodically: the peers of a Kubernetes StatefulSet need only the name of their headless service to find each other.
 */
export class AddressDiscovery implements Startable {
  readonly #init: AddressDiscoveryInit
  readonly #task: RepeatingTask
  /** Last failure of each address, so that each is logged once. */
  readonly #failures = new Map<Multiaddr, string>()

  constructor(init: AddressDiscoveryInit) {
    this.#init = init
    let rounds = 0
    this.#task = new RepeatingTask({
      name: 'peer-discovery',
      get interval() {
        return backoff(rounds, REBOOTSTRAP_BACKOFF, Math.random())
      },
      run: async (signal) => {
        rounds++
        await Promise.all(init.addresses.map((address) => this.#dialAll(address, signal)))
      },
      onError: (err) => init.log.error(`peer discovery failed: ${messageOf(err)}`)
    })
  }

  /** True if the last attempt failed for some address. */
  get isFailing(): boolean {
    return this.#failures.size > 0
  }

  start(): void {
    this.#task.start()
  }

  async stop(): Promise<void> {
    await this.#task.stop()
  }

  async #dialAll(address: Multiaddr, signal: AbortSignal): Promise<void> {
    const resolved = await resolveHost(address).catch((err: unknown) => this.#logFailure(address, err))
    const failures = await Promise.all((resolved ?? []).map((each) => this.#dial(each, signal)))
    signal.throwIfAborted()
    const failure = failures.find((each) => each !== undefined)
    if (failure !== undefined) this.#logFailure(address, failure)
    else if (resolved !== undefined) this.#failures.delete(address)
  }

  /** @returns the error, if no peer could be reached at the address */
  async #dial(address: Multiaddr, signal: AbortSignal): Promise<unknown> {
    const init = this.#init
    if (init.isReached(address)) return undefined
    try {
      const peer = await init.dial(address, { signal: withTimeout(BOOTSTRAP_TIMEOUT, signal) })
      init.log.info(`found ${peer} at ${address}`)
      init.onReached(peer)
      return undefined
    } catch (err) {
      return err
    }
  }

  #logFailure(address: Multiaddr, failure: unknown): undefined {
    const message = messageOf(failure)
    if (this.#failures.get(address) === message) return
    this.#failures.set(address, message)
    this.#init.log.warn(`peer discovery at ${address} failed: ${message}. Retrying`)
  }
}

/**
 * Resolves the DNS name in an address. An address without a DNS name is returned unchanged.
 *
 * @throws Error if the lookup fails
 */
export async function resolveHost(address: Multiaddr): Promise<Multiaddr[]> {
  const [{ protocol = '', value: host = '' } = {}] = parseMultiaddr(address)
  const family = FAMILIES[protocol]
  if (family === undefined) return [address]
  const found = await lookup(host, { all: true, family })
  const rest = address.slice(`/${protocol}/${host}`.length)
  return found.map((each) => `/ip${each.family}/${each.address}${rest}`)
}
