/** Peers in the process of the test, with short intervals, that can be stopped and partitioned. */
import { join } from 'node:path'
import type { PeerId } from '@ipfs-cluster/api'
import { createIdentity, defaultServiceConfig } from '@ipfs-cluster/config'
import type { Identity } from '@ipfs-cluster/config'
import type { ComponentLogger } from '@ipfs-cluster/runtime'
import { network as createNetwork } from '../../packages/core/src/network/index.ts'
import { createPeer, peerInitFromConfig } from '../../packages/core/src/peer/index.ts'
import type { Cluster, Peer } from '../../packages/core/src/peer/index.ts'
import type { HostNetwork } from '../../packages/core/src/network/index.ts'
import type { MemoryNode } from './durability-nodes.shared.ts'

/**
 * Milliseconds between pings. A peer counts as down after two of them. Shorter intervals cost so much CPU time that peers
 * on a busy machine never see one another.
 */
export const PING_INTERVAL = 2000

/** Milliseconds between the runs of the other periodic tasks. */
const TICK = 1000

/** Milliseconds of the grace periods. */
const GRACE_PERIOD = 200

export interface Running {
  readonly peer: Peer
  readonly network: HostNetwork
  /** Aborts the requests to this peer. */
  readonly stopping: AbortController
}

/** A peer and its IPFS node. Both stop together, and keep their data. */
export interface Machine {
  readonly name: string
  readonly identity: Identity
  readonly node: MemoryNode
  /** Only machines on the same side of a partition reach one another. */
  side: number
  running: Running | undefined
}

export interface MachinesInit {
  directory: string
  createNode(name: string, id: PeerId): MemoryNode
  log(line: string): void
  /** Called before each start of a peer. */
  onCreated(name: string, cluster: Cluster): void
}

export class Machines {
  readonly all: Machine[] = []
  readonly #init: MachinesInit

  constructor(init: MachinesInit) {
    this.#init = init
  }

  async create(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      const [name, identity] = [`peer${i}`, await createIdentity()]
      this.all.push({ name, identity, node: this.#init.createNode(name, identity.id), side: 0, running: undefined })
    }
  }

  /** The running machines that a machine can reach. */
  reachableFrom(from: Machine): Machine[] {
    return this.all.filter((each) => each !== from && each.running !== undefined && each.side === from.side)
  }

  async start(machine: Machine): Promise<void> {
    if (machine.running !== undefined) return
    const running = this.#createPeer(machine)
    this.#init.onCreated(machine.name, running.peer.cluster)
    await running.peer.start()
    machine.running = running
    await this.#connect(machine)
  }

  async stop(machine: Machine): Promise<void> {
    const { running } = machine
    machine.running = undefined
    running?.stopping.abort()
    await running?.peer.stop()
  }

  /** Separates some machines from the others. With none, heals the partition. */
  async partition(separated: readonly Machine[]): Promise<void> {
    for (const machine of this.all) machine.side = separated.includes(machine) ? 1 : 0
    for (const machine of this.all) {
      for (const connection of machine.running?.network.libp2p.getConnections() ?? []) {
        if (this.#isCut(machine, connection.remotePeer.toString())) connection.abort(new Error('partitioned'))
      }
    }
    await this.connectAll()
  }

  /** Dials at once, where the peers would after a backoff of many seconds. */
  async connectAll(): Promise<void> {
    for (const machine of this.all) await this.#connect(machine)
  }

  async #connect(machine: Machine): Promise<void> {
    const network = machine.running?.network
    if (network === undefined) return
    const others = this.reachableFrom(machine).filter(({ identity }) => !network.connectedPeers().includes(identity.id))
    const addresses = others.flatMap(({ running }) => running?.network.addresses().slice(0, 1) ?? [])
    await Promise.allSettled(addresses.map((address) => network.connect(address)))
  }

  #isCut(from: Machine, to: PeerId): boolean {
    return this.all.find(({ identity }) => identity.id === to)?.side !== from.side
  }

  #createPeer(machine: Machine): Running {
    const { name, identity, node } = machine
    const config = defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb' })
    const directory = join(this.#init.directory, name)
    const init = peerInitFromConfig(config, { identity, directory, location: join(directory, 'leveldb') })
    const isCut = (peer: { toString(): string }): boolean => this.#isCut(machine, peer.toString())
    const clusterName = 'durability'
    const crdt = { trustedPeers: ['*'], rebroadcastInterval: PING_INTERVAL, repairInterval: 3 * TICK }
    const connections = {
      privateKey: identity.privateKey,
      clusterName,
      listenMultiaddress: ['/ip4/127.0.0.1/tcp/0'],
      mdnsInterval: 0,
      pubsub: { heartbeatInterval: TICK, floodPublish: true },
      connectionGater: {
        denyDialPeer: isCut,
        denyInboundUpgradedConnection: isCut,
        denyOutboundUpgradedConnection: isCut
      }
    }
    let network: HostNetwork | undefined
    const peer = createPeer({
      ...init,
      cluster: {
        peername: name,
        replicationFactorMin: 2,
        replicationFactorMax: 2,
        monitorPingInterval: PING_INTERVAL,
        peerWatchInterval: TICK,
        stateSyncInterval: TICK,
        pinRecoverInterval: TICK,
        disableRepinning: false,
        repair: { after: GRACE_PERIOD, releaseAfter: GRACE_PERIOD }
      },
      monitor: { checkInterval: TICK / 2 },
      informers: { disk: { metricTtl: 2 * PING_INTERVAL } },
      balanced: { allocateBy: ['freespace'] },
      stateless: { auditInterval: 2 * TICK },
      ipfsHttp: { connectSwarmsDelay: 0 },
      crdt,
      connections,
      logger: this.#loggerOf(name),
      overrides: {
        ipfs: () => node,
        network: (components) => (network = createNetwork(connections)(components))
      }
    })
    if (network === undefined) throw new Error(`${name} has no network`)
    return { peer, network, stopping: new AbortController() }
  }

  #loggerOf(name: string): ComponentLogger {
    const keep = (message: string): void => {
      if (!/^(metric alert|health check|failed to dial)/.test(message)) this.#init.log(`${name} logs: ${message}`)
    }
    return { forComponent: () => ({ error: keep, warn: keep, info: () => {}, debug: () => {} }) }
  }
}
