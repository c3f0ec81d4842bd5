import { messageOf, RepeatingTask, withTimeout } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import { RelayReservation } from '@ipfs-cluster/p2p/libp2p'
import { RELAY_V2_HOP_CODEC } from '@libp2p/circuit-relay-v2'
import { dcutr } from '@libp2p/dcutr'
import { start, stop } from '@libp2p/interface'
import type { Connection } from '@libp2p/interface'
import { isLoopback } from '@libp2p/utils'
import type { Multiaddr } from '@multiformats/multiaddr'
import { isRelayed } from '../addresses/listen-addresses.ts'
import { AutoNatServer, requestDialBack } from './autonat.ts'
import type { Reachability } from './autonat.ts'
import {
  AUTONAT_PROTOCOL,
  AUTONAT_TIMEOUT,
  GATEWAY_SEARCH_INTERVAL,
  MAX_TESTED_ADDRESSES,
  RETEST_DELAY,
  TRAVERSAL_INTERVAL
} from './defaults.ts'
import { dialBack } from './dial-back.ts'
import { ExternalAddress } from './external-address.ts'
import type { NatComponents, NatTraversalInit, PublicConnection } from './interface.ts'

/** Tests whether other peers can dial this one. If not, maps its port by UPnP and reserves a slot on a relay. */
export class Traversal implements Startable {
  readonly server: AutoNatServer
  readonly #components: NatComponents
  readonly #init: NatTraversalInit
  readonly #connections: () => PublicConnection[]
  readonly #external: ExternalAddress
  readonly #reservation: RelayReservation
  readonly #task: RepeatingTask
  readonly #holePunching: unknown
  #portMapping: unknown
  #hasTriedPortMapping = false
  #reachability: Reachability = 'unknown'
  /** The addresses that were tested last, and when the next test is due. */
  #lastTest = { addresses: '', due: 0 }

  /** @param connections - open direct connections that cross the public network */
  constructor(components: NatComponents, init: NatTraversalInit, connections: () => PublicConnection[]) {
    this.server = new AutoNatServer({
      dial: (addresses, signal) => dialBack(init, addresses, signal),
      now: () => performance.now()
    })
    this.#components = components
    this.#init = init
    this.#connections = connections
    this.#external = new ExternalAddress(components.addressManager)
    this.#reservation = new RelayReservation(components.transportManager)
    this.#holePunching = dcutr()(components)
    this.#task = new RepeatingTask({
      name: 'nat-traversal',
      interval: TRAVERSAL_INTERVAL,
      run: (signal) => this.#run(signal),
      onError: (err) => init.log.debug(`NAT traversal: ${messageOf(err)}`)
    })
  }

  async start(): Promise<void> {
    await start(this.#holePunching)
    // libp2p announces nothing besides the configured addresses, and a configured relay must not be released.
    if (!this.#init.isManual) this.#task.start()
  }

  async stop(): Promise<void> {
    await this.#task.stop()
    await stop(this.#holePunching, this.#portMapping)
  }

  /** Call it when a peer has connected or has announced other protocols. */
  onIdentify(): void {
    if (this.#reachability !== 'reachable' && !this.#reservation.isActive) this.#task.runNow()
  }

  async #run(signal: AbortSignal): Promise<void> {
    const listening = this.#components.transportManager.getAddrs().filter(isDialable)
    const connections = this.#connections()
    if (listening.length === 0 || connections.length === 0) return
    const outbound = connections.filter(({ connection }) => connection.direction === 'outbound')
    const observed = outbound.flatMap(({ observedIp }) => observedIp ?? [])
    if (observed.length > 0) this.#external.update(observed, listening)
    await this.#testIfDue(signal)
    if (this.#reachability === 'reachable') await this.#reservation.release()
    if (this.#reachability !== 'unreachable') return
    // The reservation comes first, since the relay is needed until a gateway is found, and most networks have no
    // gateway.
    await this.#reserve().finally(() => this.#mapPorts())
  }

  async #testIfDue(signal: AbortSignal): Promise<void> {
    const { addressManager, peerId } = this.#components
    // The server replaces the host by the address that it observes. Public addresses come first, since it tries only a
    // few ports.
    const addresses = addressManager.getAddresses().filter(isDialable).reverse()
    const server = this.#anyWith(AUTONAT_PROTOCOL)
    const isDue = addresses.join() !== this.#lastTest.addresses || performance.now() >= this.#lastTest.due
    if (server === undefined || !isDue) return
    const self = { id: peerId, addresses: addresses.slice(0, MAX_TESTED_ADDRESSES) }
    const result = await requestDialBack(server, self, withTimeout(AUTONAT_TIMEOUT, signal)).catch(
      (err: unknown): Reachability => {
        this.#init.log.debug(`AutoNAT request to ${server.remotePeer.toString()} failed: ${messageOf(err)}`)
        return 'unknown'
      }
    )
    this.#lastTest = { addresses: addresses.join(), due: performance.now() + RETEST_DELAY[result] }
    if (result === 'unknown' || result === this.#reachability) return
    if (result === 'unreachable') {
      this.#init.log.info(
        `${server.remotePeer.toString()} cannot dial this peer (NAT or firewall); looking for a relay`
      )
    }
    this.#reachability = result
  }

  async #reserve(): Promise<void> {
    const relay = this.#anyWith(RELAY_V2_HOP_CODEC)
    if (relay === undefined || this.#reservation.isActive) return
    await this.#reservation.reserve(relay)
    this.#init.log.info(`reachable through the relay ${relay.remotePeer.toString()}`)
  }

  async #mapPorts(): Promise<void> {
    if (!this.#init.portMapping || !this.#external.isBehindNat || this.#hasTriedPortMapping) return
    this.#hasTriedPortMapping = true
    try {
      const { uPnPNAT } = await import('@libp2p/upnp-nat')
      const options = { autoConfirmAddress: true, initialGatewaySearchInterval: GATEWAY_SEARCH_INTERVAL }
      this.#portMapping = uPnPNAT(options)(this.#components)
      await start(this.#portMapping)
    } catch (err) {
      this.#init.log.warn(`could not start UPnP: ${messageOf(err)}`)
    }
  }

  /** A random connection to a peer that serves the protocol, so that a retry may reach another one. */
  #anyWith(protocol: string): Connection | undefined {
    const candidates = this.#connections().filter(({ protocols }) => protocols.includes(protocol))
    return candidates[Math.floor(Math.random() * candidates.length)]?.connection
  }
}

function isDialable(address: Multiaddr): boolean {
  return !isLoopback(address) && !isRelayed(address.toString())
}
