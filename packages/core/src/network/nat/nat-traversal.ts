import { messageOf } from '@ipfs-cluster/runtime'
import type { Connection, IdentifyResult, Startable, Stream } from '@libp2p/interface'
import { publicIp } from './addresses.ts'
import { AUTONAT_PROTOCOL } from './defaults.ts'
import type { NatComponents, NatTraversalInit, PublicConnection } from './interface.ts'
import type { Traversal } from './traversal.ts'

/**
 * libp2p service for AutoNAT, relay reservations, hole punching and UPnP (docs/dev/decisions/0049-nat-traversal.md).
 * They are loaded and started with the first connection that crosses the public network, so a cluster on loopback or in
 * a LAN runs none of them.
 */
export class NatTraversal implements Startable {
  readonly #components: NatComponents
  readonly #init: NatTraversalInit
  readonly #connections = new Map<Connection, PublicConnection>()
  #traversal: Promise<Traversal | undefined> | undefined
  #isStarted = false

  constructor(components: NatComponents, init: NatTraversalInit) {
    this.#components = components
    this.#init = init
    components.events.addEventListener('peer:identify', ({ detail }) => void this.#onIdentify(detail))
    components.events.addEventListener('connection:close', ({ detail }) => this.#connections.delete(detail))
  }

  async start(): Promise<void> {
    this.#isStarted = true
    // The handler is registered at the start, so that the first identify includes it. An identify push right after that
    // may be overtaken.
    await this.#components.registrar.handle(AUTONAT_PROTOCOL, (stream, from) => this.#serve(stream, from), {
      maxInboundStreams: 2
    })
  }

  async beforeStop(): Promise<void> {
    this.#isStarted = false
    await (await this.#traversal)?.stop()
  }

  async stop(): Promise<void> {
    this.#traversal = undefined
    await this.#components.registrar.unhandle(AUTONAT_PROTOCOL)
  }

  /** Serves an AutoNAT request. libp2p aborts the stream if this method throws. */
  async #serve(stream: Stream, connection: Connection): Promise<void> {
    const traversal = this.#isStarted ? await (this.#traversal ??= this.#load()) : undefined
    if (traversal === undefined) throw new Error('AutoNAT is not running')
    await traversal.server.serve(stream, connection)
  }

  async #onIdentify({ connection, protocols, observedAddr }: IdentifyResult): Promise<void> {
    if (!this.#isStarted || !connection.direct || connection.status !== 'open') return
    // An identify push includes no observed address, so the previous address of the connection is kept.
    const observedIp = publicIp(observedAddr) ?? this.#connections.get(connection)?.observedIp
    if (observedIp === undefined && publicIp(connection.remoteAddr) === undefined) return
    this.#connections.set(connection, { connection, protocols, observedIp })
    const traversal = await (this.#traversal ??= this.#load())
    traversal?.onIdentify()
  }

  async #load(): Promise<Traversal | undefined> {
    try {
      const { Traversal } = await import('./traversal.ts')
      const traversal = new Traversal(this.#components, this.#init, () => [...this.#connections.values()])
      await traversal.start()
      return traversal
    } catch (err) {
      this.#init.log.error(`could not start NAT traversal: ${messageOf(err)}`)
      return undefined
    }
  }
}
