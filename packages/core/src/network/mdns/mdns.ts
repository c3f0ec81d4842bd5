import { randomBytes } from 'node:crypto'
import type { Multiaddr, PeerId } from '@ipfs-cluster/api'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { Logger, Startable } from '@ipfs-cluster/runtime'
import type { MulticastDNS } from 'multicast-dns'
import type { KnownPeer } from '../addresses/peerstore-file.ts'
import type { AnyRecord } from './records.ts'
import { answerRecords, peersInRecords, SERVICE } from './records.ts'

/** Options of {@link Mdns}. */
export interface MdnsInit {
  peerId: PeerId
  log: Logger
  /** Milliseconds between queries. */
  interval: number
  /** Addresses on which this peer listens, each ending in `/p2p/<id>`. */
  addresses(): readonly Multiaddr[]
  /** Called for each announcement of a peer. Only dialling the peer shows whether it belongs to this cluster. */
  onPeer: (known: KnownPeer) => void
  /** Called with the addresses of another process that has the identity of this peer. */
  onDuplicate: (addresses: readonly Multiaddr[]) => void
}

/**
 * Discovers peers in the local network, and announces this one. Failures are logged at debug level only: many networks
 * do not support multicast, and peers are also discovered in other ways.
 */
export class Mdns implements Startable {
  readonly #init: MdnsInit
  readonly #instance = randomBytes(16).toString('hex')
  readonly #querying: RepeatingTask
  #dns: MulticastDNS | undefined

  constructor(init: MdnsInit) {
    this.#init = init
    this.#querying = new RepeatingTask({
      name: 'mdns',
      interval: init.interval,
      run: async () => this.#query(),
      onError: (err) => init.log.debug(`mDNS query failed: ${messageOf(err)}`)
    })
  }

  async start(): Promise<void> {
    const { default: multicastDns } = await import('multicast-dns')
    const dns = multicastDns()
    this.#dns = dns
    const onError = (err: Error): void => this.#init.log.debug(`mDNS is not available: ${err.message}`)
    dns.on('error', onError)
    dns.on('warning', onError)
    dns.on('query', ({ questions }) => {
      if (questions.some(({ name }) => name === SERVICE)) this.#announce()
    })
    dns.on('response', ({ answers, additionals }) => this.#onRecords([...answers, ...additionals]))
    dns.on('ready', () => this.#announce())
    this.#querying.start()
  }

  async stop(): Promise<void> {
    await this.#querying.stop()
    this.#dns?.destroy()
    this.#dns = undefined
  }

  #query(): void {
    this.#dns?.query({ questions: [{ name: SERVICE, type: 'PTR' }] })
  }

  #announce(): void {
    this.#dns?.respond(answerRecords(this.#instance, this.#init.addresses()))
  }

  #onRecords(records: readonly AnyRecord[]): void {
    const { peerId, onPeer, onDuplicate } = this.#init
    for (const known of peersInRecords(records, this.#instance)) {
      if (known.peer === peerId) onDuplicate(known.addresses)
      else onPeer(known)
    }
  }
}
