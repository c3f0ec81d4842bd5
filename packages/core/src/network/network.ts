import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import { ClusterError, comparePeerIds, VERSION } from '@ipfs-cluster/api'
import type { Bandwidth, Multiaddr, PeerId } from '@ipfs-cluster/api'
import { abortable, EventBus, messageOf, RateLimiter, RepeatingTask, startAll, stopAll } from '@ipfs-cluster/runtime'
import type { AbortOptions, AddressListener, Logger, Startable } from '@ipfs-cluster/runtime'
import { Trimmer } from '@ipfs-cluster/p2p/libp2p'
import { libp2pByteStream, protocolNetwork } from '@ipfs-cluster/p2p'
import type { ByteStream } from '@ipfs-cluster/p2p'
import type { Connection, Libp2p, Stream } from '@libp2p/interface'
import { peerIdFromPrivateKey, peerIdFromString } from '@libp2p/peer-id'
import { AddressBook } from './addresses/address-book.ts'
import { AddressDiscovery } from './addresses/address-discovery.ts'
import { BandwidthCounter } from './bandwidth/bandwidth.ts'
import { Bootstrapper } from './bootstrapper.ts'
import {
  ADDRESS_TTL,
  BOOTSTRAP_TIMEOUT,
  DEFAULT_LISTEN,
  DEFAULT_WATERMARKS,
  FOLLOWER_NEIGHBORS,
  MAX_STREAMS,
  MDNS_RESPONSE_TIME,
  RESERVATION_INTERVAL,
  TRIM_INTERVAL
} from './defaults.ts'
import { Dialer } from './dialer.ts'
import { DuplicateIdentityCheck } from './duplicate-identity.ts'
import type { HostNetwork, Network, NetworkComponents, NetworkEvents, NetworkInit } from './interface.ts'
import { isRelayed, servableAddresses } from './addresses/listen-addresses.ts'
import { Mdns } from './mdns/mdns.ts'
import { addConfiguredAddresses, Peerstore } from './addresses/peerstore.ts'
import { splitPeer } from './addresses/peerstore-file.ts'
import type { KnownPeer } from './addresses/peerstore-file.ts'
import { GossipPubsub } from './pubsub/gossip-pubsub.ts'
import type { SecretCheck } from './secret-check.ts'
import type { HostServices } from './services.ts'
import { startHost } from './start-host.ts'
import { trustsAll } from './trust.ts'
import { VersionCheck } from './version-check.ts'

/** Components that exist while the network runs. */
interface Running {
  libp2p: Libp2p<HostServices>
  listener: AddressListener
  dialer: Dialer
  tasks: readonly Startable[]
}

/** Rate at which a possibly foreign peer is dialled or logged. */
const FOREIGN_PEER_RATE = { perSecond: 1 / 60, burst: 2 }

const now = (): number => performance.now()

/** Implements {@link Network} with libp2p. */
export class Libp2pNetwork implements HostNetwork {
  readonly peerId: PeerId
  readonly pubsub: GossipPubsub
  readonly #components: NetworkComponents
  readonly #init: NetworkInit
  readonly #log: Logger
  readonly #events: EventBus<NetworkEvents>
  readonly #isTrusted = (peer: PeerId): boolean => this.#components.isTrusted?.(peer) ?? true
  readonly #book = new AddressBook({ ttl: ADDRESS_TTL, now, random: Math.random, isTrusted: this.#isTrusted })
  readonly #bandwidth = new BandwidthCounter(now)
  readonly #protected = new Set<PeerId>()
  /** Protocols of connected peers, cached from identify: `peerStore.get()` decodes the record on every call. */
  readonly #protocols = new Map<PeerId, readonly string[]>()
  /** The running dials of peers that mDNS has found. They never reject. */
  readonly #localDials = new Set<Promise<unknown>>()
  readonly #versions: VersionCheck
  readonly #peerstore: Peerstore | undefined
  #running: Running | undefined
  #discovery: AddressDiscovery | undefined
  #duplicates: DuplicateIdentityCheck | undefined

  constructor(components: NetworkComponents, init: NetworkInit) {
    this.#components = components
    this.#init = init
    this.#log = components.logger.forComponent('cluster')
    this.#events = new EventBus((err) => this.#log.error(messageOf(err)))
    this.peerId = peerIdFromPrivateKey(components.privateKey).toString()
    this.#versions = new VersionCheck({
      log: this.#log,
      now,
      supportedProtocols: (peer) => this.#supportedProtocols(peer)
    })
    this.pubsub = new GossipPubsub({
      log: components.logger.forComponent('pubsub'),
      now,
      isTrusted: this.#isTrusted,
      privateKey: components.privateKey,
      isFollower: init.followerMode === true
    })
    const { peerstorePath: path } = init
    if (path !== undefined) {
      const connected = (): PeerId[] => this.connectedPeers()
      this.#peerstore = new Peerstore({ book: this.#book, path, log: this.#log, connected })
    }
  }

  on: Network['on'] = (name, listener) => this.#events.on(name, listener)

  protocolPeers: Network['protocolPeers'] = (init) => protocolNetwork(this).protocolPeers(init)

  get libp2p(): Libp2p<HostServices> {
    return this.#require().libp2p
  }

  async start(): Promise<void> {
    if (this.#running !== undefined) return
    addConfiguredAddresses(this.#book, this.#init.peerAddresses ?? [])
    await this.#peerstore?.load()
    const secretCheck = await this.#secretCheck()
    const { libp2p, listener } = await this.#listen(secretCheck)
    const dialer = new Dialer({
      libp2p,
      listening: () => listeningAddresses(libp2p),
      book: this.#book,
      secretCheck,
      isTrusted: this.#isTrusted,
      relayPeer: this.#init.relayPeer
    })
    this.#running = { libp2p, listener, dialer, tasks: this.#tasks(libp2p, dialer) }
    this.pubsub.attach(libp2p.services.pubsub)
    this.#log.info(`IPFS Cluster v${VERSION} listening on:`)
    for (const address of this.addresses()) this.#log.info(`        ${address}`)
  }

  /** Starts discovery once all components listen to its events. */
  async afterStart(): Promise<void> {
    await startAll(this.#running?.tasks ?? [])
  }

  beforeStop(): void {
    this.pubsub.beginStop()
  }

  async stop(): Promise<void> {
    const running = this.#running
    if (running === undefined) return
    this.#running = undefined
    this.pubsub.detach()
    await stopAll([...running.tasks, running.listener])
    await running.libp2p.stop()
  }

  addresses(): Multiaddr[] {
    return this.#running?.libp2p.getMultiaddrs().map(String) ?? []
  }

  addressesOf(peers: readonly PeerId[]): Multiaddr[] {
    return peers
      .filter((peer) => peer !== this.peerId)
      .flatMap((peer) => this.#book.addressesOf(peer).map((address) => `${address}/p2p/${peer}`))
  }

  duplicates(): PeerId[] {
    return this.#duplicates?.current() ?? []
  }

  isIsolated(): boolean {
    return this.#discovery?.isFailing === true && this.connectedPeers().length === 0
  }

  async discoverLocalPeers({ signal }: AbortOptions): Promise<void> {
    if ((this.#init.mdnsInterval ?? 0) <= 0) return
    await sleep(MDNS_RESPONSE_TIME, undefined, { signal })
    // Timers run before the event loop reads its sockets, in which responses can wait after a busy start.
    await setImmediate(undefined, { signal })
    await abortable(Promise.all(this.#localDials), { signal })
  }

  connectedPeers(): PeerId[] {
    return this.#running?.libp2p.getPeers().map(String).sort(comparePeerIds) ?? []
  }

  connectedAddresses(peer: PeerId): Multiaddr[] {
    const connections = this.#running?.libp2p.getConnections(peerIdFromString(peer)) ?? []
    return connections.filter(({ direct }) => direct).map(({ remoteAddr }) => remoteAddr.toString())
  }

  async protocolsOf(peer: PeerId, options: AbortOptions = {}): Promise<string[]> {
    const { libp2p } = this.#require()
    const cached = this.#protocols.get(peer)
    if (cached !== undefined) return [...cached]
    const known = await libp2p.peerStore.get(peerIdFromString(peer), options).catch(() => undefined)
    options.signal?.throwIfAborted()
    return known?.protocols ?? []
  }

  supports(peer: PeerId, protocol: string): boolean {
    return this.#protocols.get(peer)?.includes(protocol) === true
  }

  connectionId(peer: PeerId): string | undefined {
    return this.#running?.dialer.openConnection(peer)?.id
  }

  bandwidthByProtocol(): Record<string, Bandwidth> {
    return this.#bandwidth.snapshot()
  }

  async connect(address: Multiaddr, options: AbortOptions = {}): Promise<PeerId> {
    const { dialer } = this.#require()
    const given = splitPeer(address)
    if (given?.peer === this.peerId) return this.peerId
    if (given !== undefined) this.#book.addConfigured(given.peer, given.addresses)
    const { remotePeer } = await dialer.dialAddress(address, options)
    const peer = remotePeer.toString()
    if (given === undefined) this.#book.addConfigured(peer, [address])
    return peer
  }

  protect(peer: PeerId): void {
    this.#protected.add(peer)
    this.#book.keep(peer)
    this.#book.setPriority(peer, 0)
  }

  async open(peer: PeerId, protocol: string, options: AbortOptions = {}): Promise<ByteStream> {
    const connection = await this.#require().dialer.connection(peer, options)
    return libp2pByteStream(await newStream(connection, protocol, options))
  }

  async handle(protocol: string, handler: (stream: ByteStream, peer: PeerId) => void): Promise<() => Promise<void>> {
    const { libp2p } = this.#require()
    const options = { maxInboundStreams: MAX_STREAMS, maxOutboundStreams: MAX_STREAMS, runOnLimitedConnection: true }
    const take = (stream: Stream, { remotePeer }: Connection): void =>
      handler(libp2pByteStream(stream), remotePeer.toString())
    await libp2p.handle(protocol, take, options)
    this.#versions.require(protocol)
    return () => libp2p.unhandle(protocol)
  }

  /** @returns undefined if the peer is not connected */
  async #supportedProtocols(peer: PeerId): Promise<readonly string[] | undefined> {
    const isConnected = this.#running?.libp2p.getConnections(peerIdFromString(peer)).length
    return isConnected === undefined || isConnected === 0 ? undefined : this.protocolsOf(peer)
  }

  async #secretCheck(): Promise<SecretCheck | undefined> {
    const { secret } = this.#init
    if (secret === undefined) return undefined
    const { SecretCheck } = await import('./secret-check.ts')
    const warnings = new RateLimiter<string>(FOREIGN_PEER_RATE, now)
    return new SecretCheck(secret, (address) => {
      const [, , host = ''] = address.split('/')
      if (!warnings.tryConsume(host, 1)) return
      this.#log.warn(`rejected a peer at ${address}: it has a different cluster secret`)
    })
  }

  /** Imports libp2p lazily: commands that only read the configuration do not need it. */
  async #listen(protector: SecretCheck | undefined): Promise<Pick<Running, 'libp2p' | 'listener'>> {
    const { createHost } = await import('./host.ts')
    const addresses = this.#listenAddresses()
    const libp2p = await createHost(this.#init, addresses, {
      privateKey: this.#components.privateKey,
      protector,
      log: this.#log,
      bandwidth: this.#bandwidth,
      metrics: this.#components.metrics,
      isTrusted: this.#isTrusted,
      isSubscribed: (topic) => this.pubsub.isSubscribed(topic),
      onPubsubReopened: (peer) => this.pubsub.onReopened(peer)
    })
    this.#addListeners(libp2p)
    return { libp2p, listener: await startHost(libp2p, addresses, this.#log) }
  }

  #listenAddresses(): Multiaddr[] {
    return servableAddresses(this.#init.listenMultiaddress ?? DEFAULT_LISTEN, this.#log)
  }

  #addListeners(libp2p: Libp2p<HostServices>): void {
    libp2p.addEventListener('peer:connect', ({ detail }) => {
      this.#book.confirm(detail.toString())
      this.#events.emit('peer:connect', { peer: detail.toString() })
    })
    libp2p.addEventListener('peer:disconnect', ({ detail }) => {
      this.#book.confirm(detail.toString())
      this.pubsub.forget(detail.toString())
      this.#protocols.delete(detail.toString())
      this.#events.emit('peer:disconnect', { peer: detail.toString() })
    })
    libp2p.addEventListener('peer:identify', ({ detail: { peerId, protocols, connection, agentVersion = '' } }) => {
      const peer = peerId.toString()
      if (connection.status === 'open' && protocols.length > 0) this.#protocols.set(peer, protocols)
      this.#versions.schedule({ peer, agent: agentVersion })
    })
    libp2p.addEventListener('peer:update', ({ detail: { peer } }) => {
      const addresses = peer.addresses.map(({ multiaddr }) => multiaddr.toString())
      const id = peer.id.toString()
      // The addresses that other peers report for a disconnected peer must not replace the addresses at which it was
      // reached.
      const isSecondhand = libp2p.getConnections(peer.id).length === 0 && this.#book.addressesOf(id).length > 0
      if (id !== this.peerId && !isSecondhand) this.#book.setDiscovered(id, addresses)
    })
  }

  #tasks(libp2p: Libp2p<HostServices>, dialer: Dialer): Startable[] {
    const marks = { ...DEFAULT_WATERMARKS, ...this.#init.connectionManager }
    const isRequired = (peer: PeerId): boolean => this.#isTrusted(peer) && !trustsAll(this.#isTrusted)
    const isInCrowd = this.#init.followerMode === true && !trustsAll(this.#isTrusted)
    const isProtected = (peer: PeerId): boolean =>
      isRequired(peer) || (this.#protected.has(peer) && this.#isTrusted(peer))
    const trimmer = new Trimmer(
      isInCrowd
        ? { marks: FOLLOWER_NEIGHBORS, isProtected, countsProtected: false }
        : { marks, log: this.#log, isProtected }
    )
    trimmer.watch(libp2p)
    const duplicates = new DuplicateIdentityCheck({
      peerId: this.peerId,
      libp2p,
      log: this.#log,
      now,
      onDuplicate: (peer, addresses) => this.#events.emit('identity:duplicate', { peer, addresses })
    })
    this.#duplicates = duplicates
    const joinsThrough = new Set(this.#init.bootstrap?.flatMap((address) => splitPeer(address)?.peer ?? []))
    libp2p.addEventListener('peer:connect', ({ detail }) => joinsThrough.delete(detail.toString()))
    return [
      duplicates,
      ...this.#localDiscovery(libp2p, dialer, duplicates),
      ...this.#addressDiscovery(libp2p, dialer),
      ...this.#relayReservation(libp2p, dialer),
      ...(this.#peerstore ? [this.#peerstore] : []),
      new RepeatingTask({
        name: 'connection-trimming',
        interval: TRIM_INTERVAL,
        delay: TRIM_INTERVAL,
        run: async () => trimmer.trim(libp2p),
        onError: (err) => this.#log.error(`closing connections: ${messageOf(err)}`)
      }),
      new Bootstrapper({
        book: this.#book,
        log: this.#log,
        // A follower dials other followers here only if it has no connection at all.
        lowWater: isInCrowd ? 1 : marks.lowWater,
        hasPriorityPeers: (this.#init.peerAddresses ?? []).length > 0,
        joinsThrough,
        isTrusted: this.#isTrusted,
        isRequired,
        connectionCount: () => libp2p.getConnections().length,
        isConnected: (peer) => libp2p.getConnections(peerIdFromString(peer)).length > 0,
        dial: async (known, options) => void (await dialer.dial(preferDirect(known), options)),
        onReached: (peer) => this.#events.emit('peer:reached', { peer })
      })
    ]
  }

  /** Dials every peer found in the local network; that shows whether it belongs to this cluster. */
  #localDiscovery(libp2p: Libp2p<HostServices>, dialer: Dialer, duplicates: DuplicateIdentityCheck): Startable[] {
    const { mdnsInterval = 0 } = this.#init
    if (mdnsInterval <= 0) return []
    const { peerId } = this
    const log = this.#log
    const addresses = (): Multiaddr[] => listeningAddresses(libp2p).map((address) => `${address}/p2p/${peerId}`)
    const calls = new RateLimiter<PeerId>(FOREIGN_PEER_RATE, now)
    const onPeer = (known: KnownPeer): void => {
      const isConnected = libp2p.getConnections(peerIdFromString(known.peer)).length > 0
      if (isConnected || !calls.tryConsume(known.peer, 1)) return
      const signal = AbortSignal.timeout(BOOTSTRAP_TIMEOUT)
      const dial = dialer.dial(known, { signal }).catch((err: unknown) => log.debug(messageOf(err)))
      this.#localDials.add(dial)
      void dial.then(() => this.#localDials.delete(dial))
    }
    const onDuplicate = (found: readonly Multiaddr[]): void => void duplicates.found(peerId, found.join(' and '))
    return [new Mdns({ peerId, log, interval: mdnsInterval, addresses, onPeer, onDuplicate })]
  }

  #addressDiscovery(libp2p: Libp2p<HostServices>, dialer: Dialer): Startable[] {
    const addresses = (this.#init.peerAddresses ?? []).filter((address) => splitPeer(address) === undefined)
    if (addresses.length === 0) return []
    const isReached = (address: Multiaddr): boolean =>
      listeningAddresses(libp2p).includes(address) ||
      this.connectedPeers().some((peer) => this.#book.addressesOf(peer).includes(address))
    const dial = async (address: Multiaddr, options: AbortOptions): Promise<PeerId> =>
      (await dialer.dialAddress(address, options)).remotePeer.toString()
    const onReached = (peer: PeerId): void => this.#events.emit('peer:reached', { peer })
    this.#discovery = new AddressDiscovery({ addresses, log: this.#log, isReached, dial, onReached })
    return [this.#discovery]
  }

  /** Keeps a reservation on the configured relay, which forwards connections only to peers that have one. */
  #relayReservation({ services: { relayReservation } }: Libp2p<HostServices>, dialer: Dialer): Startable[] {
    const { relayPeer } = this.#init
    if (relayPeer === undefined || relayPeer === this.peerId) return []
    const run = async (signal: AbortSignal): Promise<void> => {
      if (relayReservation.isActive) return
      await relayReservation.reserve(await dialer.connection(relayPeer, { signal }))
      this.#log.info(`reachable through the relay ${relayPeer}`)
    }
    const onError = (err: unknown): void =>
      this.#log.warn(
        `cannot use the relay ${relayPeer}: ${messageOf(err)}. Check that it is up and has cluster.enable_relay_hop set`
      )
    return [
      new RepeatingTask({
        name: 'relay-reservation',
        interval: RESERVATION_INTERVAL,
        delay: RESERVATION_INTERVAL,
        run,
        onError
      })
    ]
  }

  #require(): Running {
    if (this.#running !== undefined) return this.#running
    throw new ClusterError('ERR_NOT_RUNNING', 'the network is not running')
  }
}

/** Returns the addresses on which this peer listens. Omits relay addresses, which other peers share. */
function listeningAddresses(libp2p: Libp2p<HostServices>): Multiaddr[] {
  const addresses = libp2p.services.ownAddresses.listening().map(String)
  return addresses.filter((address) => !isRelayed(address))
}

/**
 * Drops the relay addresses of a peer that has direct ones. Relayed connections are opened only on demand, because a
 * relay has few slots and they carry no pubsub.
 */
function preferDirect({ peer, addresses }: KnownPeer): KnownPeer {
  const direct = addresses.filter((address) => !isRelayed(address))
  return { peer, addresses: direct.length > 0 ? direct : addresses }
}

/** Errors after which a connection is unusable. */
const DEAD_CONNECTION = new Set(['ConnectionClosedError', 'MuxerClosedError'])

async function newStream(connection: Connection, protocol: string, { signal }: AbortOptions): Promise<Stream> {
  try {
    const options = { maxOutboundStreams: MAX_STREAMS, runOnLimitedConnection: true, ...(signal && { signal }) }
    return await connection.newStream(protocol, options)
  } catch (cause) {
    signal?.throwIfAborted()
    // libp2p may keep a dead connection, and would return it for every later stream.
    if (cause instanceof Error && DEAD_CONNECTION.has(cause.name)) connection.abort(cause)
    const isUnknown = cause instanceof Error && cause.name === 'UnsupportedProtocolError'
    const reason = isUnknown ? `protocols not supported: [${protocol}]` : messageOf(cause)
    throw new ClusterError('ERR_PEER_UNREACHABLE', `failed to open stream: ${reason}`, { cause })
  }
}
