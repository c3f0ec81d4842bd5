import { cidToText, controlKey, controlOf } from '@ipfs-cluster/api'
import type { BackupContent, PeerId, Pin, Policy } from '@ipfs-cluster/api'
import type { Identity, ServiceConfig } from '@ipfs-cluster/config'
import { createPeer, peerInitFromConfig } from '@ipfs-cluster/core/internal-do-not-import/peer'
import type { Peer, PeerOverrides } from '@ipfs-cluster/core'
import { EventBus, toError } from '@ipfs-cluster/runtime'
import type { ComponentLogger } from '@ipfs-cluster/runtime'
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { Checks } from '../invariants/checks.ts'
import type { SizedBlock } from '../ipfs/repository.ts'
import { VirtualNode } from '../ipfs/virtual-node.ts'
import { Fabric } from '../network/fabric.ts'
import type { Host } from '../network/fabric.ts'
import { addressOf, ModelNetwork, PORT } from '../network/model-network.ts'
import { Scheduler } from '../platform/scheduler.ts'
import { isFollower, tagsOf } from '../scenario/scenario.ts'
import type { Scenario } from '../scenario/scenario.ts'
import { VirtualDatastore } from '../storage/datastore.ts'
import { Machine } from './machine.ts'
import { watchPlugins } from './plugins.ts'
import { Timeline } from './timeline.ts'

/** Number of peers in `peer_addresses`. Raft members list all others. */
const BOOTSTRAP_PEERS = 3

/** The events of a run. Listeners run in the process that causes the event, so they must not wait for anything. */
export interface WorldEvents {
  /** A restore may have brought back this content of a backup. */
  'backup:restored': { cid: string; content: BackupContent; origin: Machine; hasFailed: boolean }
  /** A peer kept this pin when it gave up on missing changes, because one of those changes may have pinned it. */
  'loss:accepted': { cid: string; origin: Machine }
  added: Machine
  started: Machine
  exited: Machine
  /** The IPFS node has started or stopped serving its blocks. */
  'node:changed': Machine
  /** The IPFS node is about to lose all of its content. */
  'node:erasing': Machine
  'node:erased': Machine
  'directory:erased': Machine
  /** A power loss has dropped the datastore writes since a virtual millisecond. */
  'directory:rollback': { machine: Machine; since: number }
  /** A peer has changed its pinset. `pin` is absent for a removal. `replacedBy` is the CID of its successor. */
  pinset: { machine: Machine; cid: string; pin?: Pin; replacedBy?: string | undefined }
  /** A peer has responded with a pin to a request that must apply its policy. */
  placed: Pin
  /** An operator is about to set this version of a policy. */
  policy: Policy
  log: { machine: Machine; component: string; text: string }
}

/** The machines and the network of one run. */
export class World {
  readonly scenario: Scenario
  readonly config: ServiceConfig
  readonly scheduler: Scheduler
  readonly timeline: Timeline
  readonly fabric: Fabric
  readonly events = new EventBus<WorldEvents>((error) => void Promise.reject(toError(error)))
  /**
   * The events of followers. They are separate from {@link events}, because the cluster must not depend on the disks of
   * followers.
   */
  readonly followerEvents = new EventBus<WorldEvents>((error) => void Promise.reject(toError(error)))
  /** All machines that have ever existed, by their number. */
  readonly all: Machine[] = []
  /** The machines of trusted peers. */
  readonly machines: Machine[] = []
  readonly followers: Machine[] = []
  /** Blocks that a node outside the cluster provides, by `blockKey`. */
  readonly externalBlocks = new Map<string, SizedBlock>()
  /** The checks that run when an event occurs. */
  readonly checks = new Checks()
  /**
   * The checks of the final state. They are repeated until the cluster has recovered, and only the last round counts.
   */
  finalChecks = new Checks()
  readonly #plugins: PeerOverrides
  readonly #hosts = new Map<PeerId, Host>()
  /** The IDs of the trusted peers. Empty if there are no followers. */
  readonly #trusted: PeerId[] = []

  constructor(scenario: Scenario, config: ServiceConfig, plugins: PeerOverrides) {
    this.scenario = scenario
    this.config = config
    this.#plugins = plugins
    this.scheduler = new Scheduler(scenario.seed)
    this.timeline = new Timeline(this.scheduler)
    this.fabric = new Fabric(this.scheduler, scenario)
  }

  /** The machines that have not been destroyed. */
  get members(): Machine[] {
    return this.machines.filter(({ isDestroyed }) => !isDestroyed)
  }

  /** The machines whose peer accepts requests. */
  get running(): Machine[] {
    return this.machines.filter(({ isUp }) => isUp)
  }

  /** Returns the machine with this number if its peer is up, or else the next running machine. */
  runningFrom(index: number): Machine | undefined {
    return this.all.find(({ isUp }, i) => isUp && i >= index && !isFollower(this.scenario, i)) ?? this.running[0]
  }

  eventsOf(machine: Machine): EventBus<WorldEvents> {
    return this.followers.includes(machine) ? this.followerEvents : this.events
  }

  /**
   * Excludes the followers from `trusted_peers` and from allocations. Call it before any peer starts.
   *
   * @param joins - number of peers that will join later
   */
  async distrustFollowers(joins: number): Promise<void> {
    const { peers, followers } = this.scenario
    for (let index = 0; index < peers + followers + joins; index++) {
      if (!isFollower(this.scenario, index)) this.#trusted.push((await this.#identityOf(index)).id)
    }
  }

  /** Adds a machine without starting its peer. Calls must not overlap. */
  async addMachine(): Promise<Machine> {
    const { storage, bandwidth, latency } = this.scenario
    const index = this.all.length
    const name = `peer${index}`
    const host = this.fabric.addHost()
    const { id, privateKey } = await this.#identityOf(index)
    const isReachable = (other: Machine): boolean =>
      other.host !== host && other.node.isUp && this.fabric.connects(host, other.host)
    const node = new VirtualNode({
      id,
      addresses: [`/ip4/${host.ip}/tcp/4001/p2p/${id}`],
      capacity: storage[index % storage.length] ?? 0,
      bandwidth,
      roundTrip: 2 * latency,
      fetchTimeout: this.config.ipfsConnector.ipfshttp.pinTimeout,
      swarm: {
        peers: () => this.all.filter(isReachable).map((other) => other.id),
        find: (key) =>
          this.externalBlocks.get(key) ??
          this.machines
            .find(
              (other) => other.node.repository.intact(key) !== undefined && other.node.isServing && isReachable(other)
            )
            ?.node.repository.blocks.get(key)
      }
    })
    for (const event of ['pinned', 'unpinned'] as const) {
      node.events.on(event, ({ cid }) => this.timeline.record(name, 'ipfs', `${event} ${cid}`))
    }
    const machine: Machine = new Machine({
      name,
      id,
      host,
      node,
      timeline: this.timeline,
      createPeer: () => this.#createPeer(machine, { id, privateKey }),
      onRollback: (since) => this.eventsOf(machine).emit('directory:rollback', { machine, since }),
      onChange: (event) => this.eventsOf(machine).emit(event, machine)
    })
    this.all.push(machine)
    if (isFollower(this.scenario, index)) this.followers.push(machine)
    else this.machines.push(machine)
    this.#hosts.set(id, host)
    this.timeline.names.set(id, name)
    this.eventsOf(machine).emit('added', machine)
    return machine
  }

  async #identityOf(index: number): Promise<Identity> {
    const seed = this.scheduler.random(`peer${index}`).fill(new Uint8Array(32))
    const privateKey = await generateKeyPairFromSeed('Ed25519', seed)
    return { id: peerIdFromPrivateKey(privateKey).toString(), privateKey }
  }

  /** The shared configuration, with the history and the role of the peer with this number. */
  #configOf(index: number): ServiceConfig {
    const config = structuredClone(this.config)
    const { crdt = {}, raft = {} } = config.consensus
    const history = this.scenario.history?.[index % this.scenario.history.length]
    if (history !== undefined) {
      Object.assign(crdt, { history })
      Object.assign(raft, { recordsHistory: history })
    }
    if (this.#trusted.length > 0) {
      Object.assign(crdt, { trustedPeers: this.#trusted })
      Object.assign(config.cluster, { pinOnlyOnTrustedPeers: true, followerMode: isFollower(this.scenario, index) })
    }
    return config
  }

  #createPeer(machine: Machine, identity: Identity): Peer {
    const { consensus, network, peers } = this.scenario
    const { name, id, host } = machine
    const index = this.all.indexOf(machine)
    const others = this.members.filter((other) => other !== machine)
    const addresses = others
      .slice(0, consensus === 'raft' ? undefined : BOOTSTRAP_PEERS)
      .map((other) => addressOf(other.id, other.host))
    const config = this.#configOf(index)
    const listenMultiaddress = [`/ip4/${host.ip}/tcp/${PORT}`]
    Object.assign(config.cluster, { peername: name, listenMultiaddress, peerAddresses: addresses, mdnsInterval: 0 })
    Object.assign(config.informer.tags?.tags ?? {}, tagsOf(this.scenario, index))
    const isFounder = index < peers
    if (isFounder)
      Object.assign(config.consensus.raft ?? {}, { initPeerset: this.machines.slice(0, peers).map((each) => each.id) })
    const bootstrap = consensus === 'raft' && !isFounder ? addresses : []
    const init = peerInitFromConfig(config, { identity, directory: '/', location: '/leveldb', bootstrap })
    const peer = createPeer({
      ...init,
      connections: init.connections && { ...init.connections, portMapping: false },
      logger: this.#loggerOf(machine),
      overrides: {
        ...watchPlugins(this.#plugins, this.timeline),
        datastore: () => new VirtualDatastore(machine.database, machine.disk),
        ipfs: () => machine.node,
        ...(network === 'model' && { network: () => new ModelNetwork(id, host, this.#hosts) })
      }
    })
    peer.cluster.events.on('pin:put', ({ pin }) => this.#onPinsetChange({ machine, cid: cidToText(pin.cid), pin }))
    peer.cluster.events.on('pin:delete', ({ cid }) => this.#onPinsetChange({ machine, cid: cidToText(cid) }))
    return peer
  }

  #onPinsetChange(change: WorldEvents['pinset']): void {
    const { machine, cid, pin } = change
    this.timeline.record(
      machine.name,
      'pinset',
      pin === undefined ? `removed ${cid}` : `put ${cid} ${describePin(pin)}`
    )
    this.eventsOf(machine).emit('pinset', { ...change, replacedBy: controlOf(pin).replacedBy?.cid.toString() })
  }

  #loggerOf(machine: Machine): ComponentLogger {
    const { log } = this.scenario
    return {
      forComponent: (component) => {
        const writer = (level: string, isRecorded: boolean) => (text: string) => {
          if (isRecorded) this.timeline.record(machine.name, 'log', `${level} ${component}: ${text}`)
          this.eventsOf(machine).emit('log', { machine, component, text })
        }
        return {
          error: writer('ERROR', true),
          warn: writer('WARN', true),
          info: writer('INFO', log !== 'warn'),
          debug: writer('DEBUG', log === 'debug')
        }
      }
    }
  }
}

/** Summarizes the fields of a pin that scenarios change. */
export function describePin({
  type,
  name,
  replicationFactorMin: min,
  replicationFactorMax: max,
  allocations,
  reference,
  metadata
}: Pin): string {
  const link = reference === null ? '' : ` -> ${cidToText(reference)}`
  const entries = ['policy', ...(['leaving', 'replicas', 'rebalance', 'replacedBy'] as const).map(controlKey)].map(
    (key) => (metadata?.[key] ? `, ${key}=${metadata[key]}` : '')
  )
  return `(${type} "${name}", ${min}..${max} replicas on [${allocations?.join(' ') ?? ''}]${link}${entries.join('')})`
}
