import type { Denylist, DenylistFiles } from '@ipfs-cluster/denylist'
import { RepeatingTask, startAll, stopAll } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import { Trimmer } from '@ipfs-cluster/p2p/libp2p'
import type { Connection, Libp2p, PeerId } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { CID } from 'multiformats/cid'
import { ignoreStorageError, KuboError, messageOf, StartError } from '../errors.ts'
import { Audience } from '../network/audience.ts'
import type { RefusedNodes } from '../network/audience.ts'
import { Bootstrapper } from '../network/bootstrapper.ts'
import { enforceQuotas } from '../network/connection-quotas.ts'
import { CHECK_INTERVAL, PUBLIC_BOOTSTRAP, WATERMARKS } from '../network/defaults.ts'
import { dialReason } from '../network/dial-reason.ts'
import type { HostAddresses } from '../network/host.ts'
import { loopbackOptions, privateOptions, startHost } from '../network/host.ts'
import { limitLog } from '../network/limit-log.ts'
import type { LimitLog } from '../network/limit-log.ts'
import { Members } from '../network/members.ts'
import type { PublicNetwork } from '../network/public-network.ts'
import type { CodedBlocks } from '../pins/coded-blocks.ts'
import type { Profile } from '../repo/config.ts'
import type { Identity } from '../repo/identity.ts'
import type { BlockStore } from '../store/block-store.ts'
import type { Database } from '../store/database.ts'
import { BitswapExchange } from './bitswap/index.ts'
import { DirectExchange } from './direct/index.ts'
import type { RebuildBlock, ServedStore } from './recovery.ts'
import { Recovery } from './recovery.ts'
import { Reputation } from '../network/reputation.ts'
import type { FetchFirst } from './shared-wants.ts'
import { BandwidthLimiter } from './bandwidth-limiter.ts'
import { Transfers } from './transfers.ts'

export interface SwarmInit extends HostAddresses {
  profile: Exclude<Profile, 'offline'>
  /** Pre-shared key of a private swarm. Not for the profile `online`. */
  swarmKey: Uint8Array | undefined
  /** The nodes that get no blocks. Not for the profile `online`, or with a swarm key. */
  refusedNodes: RefusedNodes | undefined
  /** Multiaddrs, or `auto` for those of the public network. */
  bootstrap: readonly string[]
  /** URLs of delegated routers. */
  routers: readonly string[]
  /** Bytes of blocks per second; 0 for no limit. */
  uploadRate: number
  downloadRate: number
}

export interface SwarmComponents {
  identity: Identity
  store: BlockStore
  database: Database
  coded: CodedBlocks
  denylist: DenylistFiles
  /** Rebuilds lost blocks of erasure-coded pins. If absent, they stay lost. */
  rebuildBlock?: RebuildBlock | undefined
  log: (message: string) => void
}

/** The state that the node keeps about other nodes. */
interface Neighbors {
  members: Members
  reputation: Reputation
  logLimit: LimitLog
}

interface Host {
  libp2p: Libp2p
  publicNetwork?: PublicNetwork
}

/** Information about another node, from identify. */
export interface PeerDetails {
  addresses: string[]
  protocols: string[]
  agentVersion: string
  publicKey: string
}

/** The libp2p host of the node, and the block exchanges on it. */
export class Swarm {
  readonly exchange: BitswapExchange
  readonly transfers: Transfers
  readonly #members: Members
  /** True if the node connects only to members. */
  readonly #isMembersOnly: boolean
  /** The client of the public network; absent unless the profile is `online`. */
  readonly publicNetwork: PublicNetwork | undefined
  readonly #libp2p: Libp2p
  readonly #direct: DirectExchange
  readonly #recovery: Recovery
  readonly #download: BandwidthLimiter | undefined
  readonly #services: readonly Startable[]

  private constructor(host: Host & Neighbors, init: SwarmInit, components: SwarmComponents) {
    const { store, coded, denylist, rebuildBlock, log } = components
    const { libp2p, members, reputation, logLimit, publicNetwork } = host
    this.#libp2p = libp2p
    this.#members = members
    this.#isMembersOnly = init.profile === 'private' && init.swarmKey === undefined
    this.publicNetwork = publicNetwork
    libp2p.addEventListener('connection:open', ({ detail }) =>
      enforceQuotas(detail, libp2p.getConnections(), { members, log: logLimit })
    )
    const upload = init.uploadRate > 0 ? new BandwidthLimiter(init.uploadRate) : undefined
    const download = init.downloadRate > 0 ? new BandwidthLimiter(init.downloadRate) : undefined
    const onSent = (block: Uint8Array): void => this.exchange.countSent(block)
    const served = { ...servable(store, denylist, onSent), locate: store.locate.bind(store) }
    // Embedded nodes of trusted peers apply the cluster's denylist themselves, and need its blocks for replicas, so
    // only the local denylist applies to them.
    const trustedStore = {
      ...served,
      ...servable(store, { deniesMultihash: (hash) => denylist.deniesLocally(hash) }, onSent)
    }
    const audience = init.refusedNodes && new Audience(libp2p, init.refusedNodes)
    const direct = new DirectExchange({
      libp2p,
      store: served,
      trustedStore,
      audience,
      reputation,
      log: logLimit,
      upload
    })
    const fetchFirst: FetchFirst = (cid, signal, onSlow) => direct.fetch(cid, signal, onSlow)
    const recovery = new Recovery({
      coded: { find: async (multihash) => (denylist.deniesMultihash(multihash) ? undefined : coded.find(multihash)) },
      fetch: fetchFirst,
      rebuild: rebuildBlock,
      log: logLimit
    })
    this.transfers = new Transfers(libp2p)
    this.#direct = direct
    this.#recovery = recovery
    this.#download = download
    const providers = publicNetwork?.search
    const isMember = (id: string): boolean => init.swarmKey !== undefined || members.has(id)
    this.exchange = new BitswapExchange({
      libp2p,
      store: servable(recovery.over(store), denylist),
      reputation,
      log: logLimit,
      recovery,
      fetchFirst,
      providers,
      isMember,
      audience,
      upload,
      download,
      // A node repeats its slow requests by Bitswap. Sending those blocks twice would waste the limited rate, so
      // Bitswap defers a node that is being served directly.
      isDeferred: (id) => upload !== undefined && direct.isServing(id),
      isSendingDirectly: (id) => direct.isWaitingFor(id)
    })
    const bootstrapper = new Bootstrapper({
      missing: () => publicNetwork?.bootstrapPeers(init.bootstrap) ?? init.bootstrap,
      dial: async (address, signal) => this.connect(address, signal),
      log
    })
    const connections = new RepeatingTask({
      name: 'connection-trimming',
      interval: CHECK_INTERVAL,
      run: async () => this.#closeSurplus(),
      onError: (err) => log(`cannot close connections: ${messageOf(err)}`)
    })
    this.#services = [
      direct,
      this.exchange,
      this.transfers,
      bootstrapper,
      connections,
      ...(publicNetwork ? [publicNetwork] : [])
    ]
  }

  /** @throws StartError if the host cannot listen */
  static async start(given: SwarmInit, components: SwarmComponents): Promise<Swarm> {
    const init = { ...given, bootstrap: bootstrapPeers(given, components.log) }
    const members = new Members(init.profile === 'online' ? [] : admittedPeers(init, components.log))
    const logLimit = limitLog(components.log)
    const neighbors = { members, logLimit, reputation: new Reputation({ members, log: logLimit }) }
    const swarm = new Swarm({ ...(await openHost(init, components, neighbors)), ...neighbors }, init, components)
    await startAll(swarm.#services)
    return swarm
  }

  async stop(): Promise<void> {
    await stopAll(this.#services)
    await this.#libp2p.stop()
  }

  /** Admits a node of the cluster for a while, and keeps its connection. @param isTrusted - gives it priority */
  addMember(id: string, isTrusted: boolean): void {
    this.#members.add(id, isTrusted)
    this.exchange.introduce(id)
  }

  /** Ends the admission of a node at once. */
  removeMember(id: string): void {
    this.#members.delete(id)
    this.#closeNonMembers()
  }

  /**
   * Fetches a block that may be foreign, without Bitswap or routing. Only embedded nodes of trusted peers are asked,
   * because a follower can store anything.
   *
   * @returns verified bytes, or undefined if none of them stores the block
   */
  async fetchFromCluster(cid: CID, signal: AbortSignal): Promise<Uint8Array | undefined> {
    // A block of a pinned erasure-coded group is not foreign, and may have to be rebuilt.
    if ((await this.#recovery.find(cid)) !== undefined) return this.exchange.retrieve(cid, { signal })
    const bytes = await this.#direct.fetchFromTrusted(cid, signal)
    // The bandwidth is charged after the fetch, so that requests for foreign blocks take none from pins.
    if (bytes !== undefined) await this.#download?.take(bytes.length, { signal, flow: this })
    return bytes
  }

  /** Explains why a wanted block has not arrived. */
  explain(cid: CID): string {
    const { length } = this.#libp2p.getPeers()
    if (length === 0) return 'the IPFS node is not connected to any other node'
    return this.publicNetwork?.search.explain(cid) ?? `no provider found among the connected nodes (${length})`
  }

  #closeSurplus(): void {
    const isProtected = (peer: string): boolean => this.#members.has(peer) || this.publicNetwork?.isRelay(peer) === true
    new Trimmer({ marks: WATERMARKS, isProtected }).trim(this.#libp2p)
    this.#closeNonMembers()
  }

  /** Closes the connections of a private node to nodes that are no longer members. */
  #closeNonMembers(): void {
    for (const connection of this.#isMembersOnly ? this.connections() : []) {
      if (!this.#members.has(connection.remotePeer.toString())) connection.abort(new Error('not a member'))
    }
  }

  /** Addresses of this node, each ending in `/p2p/<id>`. */
  addresses(): string[] {
    return this.#libp2p.getMultiaddrs().map(String).sort()
  }

  protocols(): string[] {
    return this.#libp2p.getProtocols().sort()
  }

  connections(): Connection[] {
    return this.#libp2p.getConnections()
  }

  /** Connects to the node at an address that ends in `/p2p/<id>`. @returns the ID */
  async connect(address: string, signal?: AbortSignal): Promise<string> {
    const target = parseAddress(address)
    try {
      await this.#libp2p.dial(target.address, { signal })
    } catch (err) {
      throw new KuboError(`connect ${target.id} failure: failed to dial: ${dialReason(err)}`, { cause: err })
    }
    return target.id
  }

  /** Looks up a DHT record. @throws Error if there is none */
  async record(key: Uint8Array, options: { signal?: AbortSignal | undefined } = {}): Promise<Uint8Array> {
    return this.#libp2p.contentRouting.get(key, options)
  }

  async disconnect(address: string): Promise<{ id: string; wasConnected: boolean }> {
    const { id } = parseAddress(address)
    const peer = peerIdFromString(id)
    const wasConnected = this.#libp2p.getConnections(peer).length > 0
    await this.#libp2p.hangUp(peer)
    return { id, wasConnected }
  }

  /** Known addresses by peer ID. */
  async knownAddresses(): Promise<Map<string, string[]>> {
    const peers = await this.#libp2p.peerStore.all()
    return new Map(
      peers.map(({ id, addresses }) => [id.toString(), addresses.map(({ multiaddr }) => multiaddr.toString())])
    )
  }

  /** @throws KuboError if the node is unknown */
  async details(id: string, signal?: AbortSignal): Promise<PeerDetails> {
    const peerId = parsePeerId(id)
    const peer = await this.#libp2p.peerStore.get(peerId, { signal }).catch((err: unknown) => {
      throw new KuboError(`failed to find any peer in table: ${id}`, { cause: err })
    })
    const agent = peer.metadata.get('AgentVersion')
    const key = peerId.publicKey
    return {
      addresses: peer.addresses.map(({ multiaddr }) => `${multiaddr.toString()}/p2p/${id}`).sort(),
      protocols: peer.protocols.sort(),
      agentVersion: agent === undefined ? '' : Buffer.from(agent).toString(),
      publicKey: key === undefined ? '' : Buffer.from(key.toCID().multihash.digest).toString('base64')
    }
  }
}

function parsePeerId(id: string): PeerId {
  try {
    return peerIdFromString(id)
  } catch (err) {
    throw new KuboError('invalid peer id', { cause: err })
  }
}

function parseAddress(text: string): { address: Multiaddr; id: string } {
  let address: Multiaddr
  try {
    address = multiaddr(text)
  } catch (err) {
    throw new KuboError(`failed to parse multiaddr ${JSON.stringify(text)}: ${messageOf(err)}`, { cause: err })
  }
  const id = address.getComponents().findLast(({ name }) => name === 'p2p')?.value
  if (id === undefined) throw new KuboError(`invalid peer address ${JSON.stringify(text)}: it must end in /p2p/PEER_ID`)
  return { address, id }
}

/** Errors of libp2p do not name the address, and it parses announced ones only after the start. */
function requireMultiaddr(flag: string, address: string): void {
  try {
    multiaddr(address)
  } catch (err) {
    throw new StartError(`${flag}: ${JSON.stringify(address)} is not a supported address: ${messageOf(err)}`, {
      cause: err
    })
  }
}

async function openHost(
  init: SwarmInit,
  { identity: { privateKey }, database, log }: SwarmComponents,
  { members, reputation }: Neighbors
): Promise<Host> {
  for (const address of init.listen) requireMultiaddr('--swarm', address)
  for (const address of init.announce) requireMultiaddr('--announce', address)
  if (init.profile === 'online') {
    const { PublicNetwork } = await import('../network/public-network.ts')
    const publicNetwork = await PublicNetwork.open({ privateKey, database, reputation, log }, init)
    return { libp2p: publicNetwork.libp2p, publicNetwork }
  }
  const options =
    init.profile === 'private' ? privateOptions(init, members, init.swarmKey) : loopbackOptions(init, init.swarmKey)
  return { libp2p: await startHost({ privateKey, log }, options) }
}

/** Bootstrap peers, which count as members outside of the public network. */
function admittedPeers(init: SwarmInit, log: SwarmComponents['log']): Set<string> {
  const admitted = new Set(init.bootstrap.map((address) => parseAddress(address).id))
  if (
    init.profile === 'private' &&
    init.swarmKey === undefined &&
    init.refusedNodes === undefined &&
    admitted.size > 0
  ) {
    log(
      `bootstrap peers can fetch all content of this private node: ${[...admitted].join(', ')}. Remove any ` +
        "untrusted peers from ipfs_node.bootstrap in service.json and from Bootstrap in the node's config file"
    )
  }
  return admitted
}

/** Expands `auto`, and leaves out invalid addresses. */
function bootstrapPeers({ profile, bootstrap }: SwarmInit, log: SwarmComponents['log']): string[] {
  return bootstrap.flatMap((address) => {
    if (address === 'auto') return profile === 'online' ? PUBLIC_BOOTSTRAP : []
    try {
      parseAddress(address)
      return address
    } catch (err) {
      log(`ignoring a bootstrap peer: ${messageOf(err)}`)
      return []
    }
  })
}

/**
 * Wraps a store so that a denied or unreadable block appears to be missing. `onRead` gets each block that is returned.
 */
function servable(
  store: Pick<BlockStore, 'size' | 'get'>,
  denylist: Pick<Denylist, 'deniesMultihash'>,
  onRead?: (block: Uint8Array) => void
): ServedStore {
  return {
    size: async (multihash) => (denylist.deniesMultihash(multihash) ? undefined : store.size(multihash)),
    // A failed read counts as a missing block, because a client that receives "don't have" asks another node at once.
    async get(multihash) {
      const block = denylist.deniesMultihash(multihash)
        ? undefined
        : await store.get(multihash, { acceptsChecksum: true }).catch(ignoreStorageError)
      if (block !== undefined) onRead?.(block)
      return block
    }
  }
}
