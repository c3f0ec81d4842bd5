import { ClusterError, comparePeerIds } from '@ipfs-cluster/api'
import type { Bandwidth, Multiaddr, PeerId } from '@ipfs-cluster/api'
import type { Network, NetworkEvents, Pubsub, Topic } from '@ipfs-cluster/core/network'
import type { ByteStream, ProtocolPeers, ProtocolPeersInit } from '@ipfs-cluster/p2p'
import { abortable, EventBus } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { Endpoint } from './fabric.ts'
import type { Host } from './fabric.ts'
import { ModelConnection, UNIDENTIFIED } from './model-connection.ts'
import type { ConnectionListeners, Frame, Greeting } from './model-connection.ts'

/** The default port of a cluster peer. */
export const PORT = 9096

/** The dial timeout and the keep-alive interval in milliseconds, as on the libp2p network. */
const DIAL_TIMEOUT = 3000
const KEEP_ALIVE_INTERVAL = 15_000
const MAX_MISSED_PINGS = 3

/**
 * A network for large simulations. Every peer has the addresses of all others and connects to them. A published message
 * goes directly to each connected subscriber, and is not forwarded.
 */
export class ModelNetwork implements Network {
  readonly peerId: PeerId
  readonly pubsub: Pubsub = { topic: (name) => this.#topic(name) }
  readonly #host: Host
  readonly #directory: ReadonlyMap<PeerId, Host>
  readonly #events = new EventBus<NetworkEvents & { changed: PeerId }>(rethrow)
  readonly #subscribers = new EventBus<Record<string, PeerId>>(rethrow)
  readonly #handlers = new Map<string, (stream: ByteStream, peer: PeerId) => void>()
  readonly #subscriptions = new Map<string, Set<Parameters<Topic['subscribe']>>>()
  /** All connections, including the ones that wait for a greeting. */
  readonly #connections = new Set<ModelConnection>()
  /** The connections to each peer, the newest last. */
  readonly #peers = new Map<PeerId, ModelConnection[]>()
  readonly #dials = new Map<PeerId, PromiseWithResolvers<ModelConnection>>()
  readonly #listeners: ConnectionListeners = {
    onGreeting: (connection, previous) => this.#onGreeting(connection, previous),
    onClose: (connection) => this.#onClose(connection),
    onPublish: (from, topic, data) => {
      for (const [handler, accept] of this.#subscriptions.get(topic) ?? []) {
        if (accept?.(from) !== false) handler({ from, data })
      }
    },
    onStream: (stream, from, protocol) => {
      const handler = this.#handlers.get(protocol)
      if (handler === undefined) stream.abort(new Error('unsupported protocol'))
      else handler(stream, from)
    }
  }
  #greeting: Greeting
  #lastConnection = 0
  #timer: NodeJS.Timeout | undefined

  /** @param directory - the hosts of all peers */
  constructor(peerId: PeerId, host: Host, directory: ReadonlyMap<PeerId, Host>) {
    this.peerId = peerId
    this.#host = host
    this.#directory = directory
    this.#greeting = { ...UNIDENTIFIED, peer: peerId }
  }

  readonly on: Network['on'] = this.#events.on.bind(this.#events) as Network['on']

  afterStart(): void {
    this.#host.listen<Frame>(PORT, (endpoint) => this.#addConnection(endpoint))
    this.#dialAll(() => true)
    this.#timer = setInterval(() => {
      for (const connection of this.#connections) {
        if (connection.endpoint.isResponsive) connection.missedPings = 0
        else if (++connection.missedPings >= MAX_MISSED_PINGS) connection.close()
      }
      this.#dialAll((peer) => peer < this.peerId)
    }, KEEP_ALIVE_INTERVAL)
  }

  stop(): void {
    clearInterval(this.#timer)
    this.#host.listeners.delete(PORT)
    for (const connection of this.#connections) connection.close()
  }

  addresses(): Multiaddr[] {
    return [addressOf(this.peerId, this.#host)]
  }

  addressesOf(peers: readonly PeerId[]): Multiaddr[] {
    return peers.flatMap((peer) => {
      const host = this.#directory.get(peer)
      return host === undefined || peer === this.peerId ? [] : addressOf(peer, host)
    })
  }

  connectedPeers(): PeerId[] {
    return [...this.#peers.keys()].sort(comparePeerIds)
  }

  connectedAddresses(peer: PeerId): Multiaddr[] {
    return this.#peers.has(peer) ? this.addressesOf([peer]) : []
  }

  async protocolsOf(peer: PeerId): Promise<string[]> {
    return [...(this.#newest(peer)?.remote.protocols ?? [])]
  }

  supports(peer: PeerId, protocol: string): boolean {
    return this.#newest(peer)?.remote.protocols.includes(protocol) === true
  }

  connectionId(peer: PeerId): string | undefined {
    return this.#newest(peer)?.id.toString()
  }

  bandwidthByProtocol(): Record<string, Bandwidth> {
    return {}
  }

  /** The model never trims connections. */
  protect(): void {}

  async connect(address: Multiaddr, options: AbortOptions = {}): Promise<PeerId> {
    const peer = address.slice(address.lastIndexOf('/') + 1)
    if (peer !== this.peerId && !this.#peers.has(peer)) await abortable(this.#dial(peer), options)
    return peer
  }

  async open(peer: PeerId, protocol: string, options: AbortOptions = {}): Promise<ByteStream> {
    options.signal?.throwIfAborted()
    const connection = this.#newest(peer) ?? (await abortable(this.#dial(peer), options))
    if (connection.remote.protocols.includes(protocol)) return connection.open(protocol)
    // A refusal takes a round trip, during which the greeting with a new protocol can arrive.
    const { fabric } = this.#host
    await abortable(fabric.scheduler.sleep(2 * fabric.delay(this.#host, connection.endpoint.remoteHost)), options)
    if (this.supports(peer, protocol)) return this.open(peer, protocol, options)
    throw new ClusterError('ERR_PEER_UNREACHABLE', `failed to open stream: protocols not supported: [${protocol}]`)
  }

  async handle(protocol: string, handler: (stream: ByteStream, peer: PeerId) => void): Promise<() => Promise<void>> {
    this.#handlers.set(protocol, handler)
    this.#announce()
    return async () => {
      this.#handlers.delete(protocol)
      this.#announce()
    }
  }

  protocolPeers(init: ProtocolPeersInit): ProtocolPeers {
    // All simulated peers support the preferred version.
    const [protocol = ''] = init.protocols
    const peers = new Map<PeerId, ModelConnection[]>()
    const cleanups: (() => unknown)[] = []
    const update = (peer: PeerId): void => {
      const known = peers.get(peer)
      const connections = this.#peers.get(peer)
      if (connections === undefined) {
        if (peers.delete(peer)) init.onDisconnect(peer)
      } else if (connections !== known && this.supports(peer, protocol)) {
        peers.set(peer, connections)
        if (known !== undefined) init.onConnectionChange(peer)
        init.onConnect(peer)
      }
    }
    return {
      has: (peer) => peers.has(peer),
      all: () => [...peers.keys()],
      open: async (peer, options) => {
        if (!peers.has(peer)) throw new ClusterError('ERR_PEER_UNREACHABLE', `there is no connection to ${peer}`)
        return { stream: await this.open(peer, protocol, options), protocol }
      },
      start: async () => {
        cleanups.push(this.#events.on('changed', update))
        cleanups.push(await this.handle(protocol, (stream, peer) => init.onStream(stream, peer, protocol)))
        for (const peer of this.#peers.keys()) update(peer)
      },
      stop: async () => {
        for (const cleanup of cleanups.splice(0)) await cleanup()
        for (const peer of peers.keys()) init.onDisconnect(peer)
        peers.clear()
      }
    }
  }

  #topic(name: string): Topic {
    const subscribers = (): PeerId[] =>
      [...this.#peers.keys()].filter((peer) => this.#newest(peer)?.remote.topics.includes(name))
    return {
      name,
      subscribers,
      onSubscriber: (listener) => this.#subscribers.on(name, listener),
      publish: async (data, { to = subscribers() } = {}) => {
        this.#host.fabric.scheduler.history.addData(data)
        const frame: Frame = { type: 'publish', topic: name, data }
        for (const peer of to) this.#newest(peer)?.send(frame)
      },
      subscribe: (...subscription) => {
        const subscriptions = this.#subscriptions.get(name) ?? new Set()
        this.#subscriptions.set(name, subscriptions.add(subscription))
        this.#announce()
        return () => void subscriptions.delete(subscription)
      }
    }
  }

  #newest(peer: PeerId): ModelConnection | undefined {
    return this.#peers.get(peer)?.at(-1)
  }

  #announce(): void {
    const greeting = {
      peer: this.peerId,
      protocols: [...this.#handlers.keys()],
      topics: [...this.#subscriptions.keys()]
    }
    this.#greeting = greeting
    for (const connection of this.#connections) connection.send({ type: 'greeting', greeting })
  }

  #dialAll(isSelected: (peer: PeerId) => boolean): void {
    for (const [peer, host] of this.#directory) {
      if (host === this.#host || this.#peers.has(peer) || !host.listeners.has(PORT) || !isSelected(peer)) continue
      this.#dial(peer).then(
        () => this.#events.emit('peer:reached', { peer }),
        () => {}
      )
    }
  }

  async #dial(peer: PeerId): Promise<ModelConnection> {
    const pending = this.#dials.get(peer)
    const host = this.#directory.get(peer)
    if (pending !== undefined) return pending.promise
    if (host === undefined) throw dialError(peer, 'no addresses')
    const dial = Promise.withResolvers<ModelConnection>()
    this.#dials.set(peer, dial)
    const endpoint = new Endpoint<Frame>(this.#host, host)
    const unconnected = {
      onConnect: () => this.#addConnection(endpoint),
      onData: () => {},
      onClose: () => dial.reject(dialError(peer, 'connection refused'))
    }
    endpoint.receiver = unconnected
    endpoint.connect(PORT)
    const timer = setTimeout(() => dial.reject(dialError(peer, 'i/o timeout')), DIAL_TIMEOUT)
    try {
      return await dial.promise
    } finally {
      clearTimeout(timer)
      this.#dials.delete(peer)
      if (endpoint.receiver === unconnected) endpoint.reset()
    }
  }

  #addConnection(endpoint: Endpoint<Frame>): void {
    const connection = new ModelConnection(++this.#lastConnection, endpoint, this.#listeners)
    this.#connections.add(connection)
    connection.send({ type: 'greeting', greeting: this.#greeting })
  }

  #onGreeting(connection: ModelConnection, previous: Greeting): void {
    const { peer, topics } = connection.remote
    if (previous === UNIDENTIFIED) {
      const older = this.#peers.get(peer) ?? []
      this.#peers.set(peer, [...older, connection])
      this.#dials.get(peer)?.resolve(connection)
      if (older.length === 0) this.#events.emit('peer:connect', { peer })
      // The libp2p network also closes stale connections when a peer reconnects.
      for (const each of older) if (!each.endpoint.isResponsive) each.close()
    }
    this.#events.emit('changed', peer)
    for (const topic of topics) if (!previous.topics.includes(topic)) this.#subscribers.emit(topic, peer)
  }

  #onClose(connection: ModelConnection): void {
    this.#connections.delete(connection)
    const { peer } = connection.remote
    const remaining = this.#peers.get(peer)?.filter((each) => each !== connection)
    if (remaining === undefined) return
    if (remaining.length > 0) {
      this.#peers.set(peer, remaining)
    } else {
      this.#peers.delete(peer)
      this.#events.emit('peer:disconnect', { peer })
    }
    this.#events.emit('changed', peer)
  }
}

/** The address of a peer on either network. */
export function addressOf(peer: PeerId, { ip }: Host): Multiaddr {
  return `/ip4/${ip}/tcp/${PORT}/p2p/${peer}`
}

function dialError(peer: PeerId, reason: string): ClusterError {
  return new ClusterError('ERR_PEER_UNREACHABLE', `failed to dial peer ${peer}: ${reason}`)
}

function rethrow(error: unknown): never {
  throw error
}
