import type { UPnPNATComponents } from '@libp2p/upnp-nat'
import { getNetConfig, isLoopback, isPrivate } from '@libp2p/utils'
import { multiaddr } from '@multiformats/multiaddr'
import type { Multiaddr } from '@multiformats/multiaddr'

/**
 * Announces the public IPv4 address of the NAT router with the ports on which this peer listens, as a Go peer does. The
 * address works if the ports are forwarded. It is useful even if they are not, because a Go peer asks only peers with a
 * public address for a dial-back.
 */
export class ExternalAddress {
  readonly #addresses: UPnPNATComponents['addressManager']
  #mappings: [internalIp: string, port: number, externalIp: string][] = []

  constructor(addresses: UPnPNATComponents['addressManager']) {
    this.#addresses = addresses
  }

  /** True if other peers see this one at an address that is not its own. */
  get isBehindNat(): boolean {
    return this.#mappings.length > 0
  }

  /**
   * @param observed - public IP addresses from which other peers see our connections come
   * @param listening - addresses on which this peer listens, without relayed ones
   */
  update(observed: readonly string[], listening: readonly Multiaddr[]): void {
    const own = new Set(listening.map((address) => getNetConfig(address).host))
    const candidates = observed.filter((ip) => !own.has(ip) && !ip.includes(':'))
    const ip = candidates.find((each) => each === this.#mappings[0]?.[2]) ?? candidates[0]
    const mappings = listening.flatMap((address): [string, number, string][] => {
      const { type, host, port } = getNetConfig(address)
      const isInternal = type === 'ip4' && isPrivate(address) && !isLoopback(address)
      return ip !== undefined && port !== undefined && isInternal ? [[host, port, ip]] : []
    })
    if (mappings.join() === this.#mappings.join()) return
    for (const mapping of this.#mappings) this.#addresses.removePublicAddressMapping(...mapping)
    this.#mappings = mappings
    for (const [host, port, external] of mappings) {
      this.#addresses.addPublicAddressMapping(host, port, external)
      this.#addresses.confirmObservedAddr(multiaddr(`/ip4/${external}/tcp/${port}`), { ttl: Infinity })
    }
  }
}
