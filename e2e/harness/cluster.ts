import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { temporaryDirectory } from './directory.ts'
import type { IpfsNode } from './ipfs.ts'
import { mockIpfs } from './ipfs.ts'
import type { Namespace } from './namespace.ts'
import type { PeerOptions } from './peer.ts'
import { OUR_BINS, Peer } from './peer.ts'
import { until } from './until.ts'

export interface ClusterOptions {
  /** Default network namespace of the peers. */
  namespace?: Namespace
  /** Environment variables of all peers. */
  env?: Record<string, string>
  /** Intervals of periodic tasks: shortened by {@link QUICK}, or the defaults. @default 'quick' */
  intervals?: 'quick' | 'default'
}

/**
 * Environment variables that shorten the intervals of periodic tasks, so that tests need not wait for them. Metrics
 * expire if a peer stalls for half of their lifetime, and stalls of a second are common on a busy machine.
 */
export const QUICK: Readonly<Record<string, string>> = {
  CLUSTER_MONITORPINGINTERVAL: '3s',
  CLUSTER_PUBSUBMON_CHECKINTERVAL: '1s',
  CLUSTER_DISK_METRICTTL: '6s',
  CLUSTER_TAGS_METRICTTL: '6s',
  CLUSTER_CRDT_REBROADCASTINTERVAL: '2s'
}

/** Peers with a common secret, each with an IPFS node. They may run different releases. */
export class TestCluster implements AsyncDisposable {
  readonly peers: Peer[] = []
  /** In hexadecimal, as in service.json. */
  readonly secret: string = randomBytes(32).toString('hex')
  readonly #directory = temporaryDirectory()
  readonly #nodes: IpfsNode[] = []
  readonly #options: ClusterOptions

  constructor(options: ClusterOptions = {}) {
    this.#options = options
  }

  /** The peer with this index, in the order of creation. */
  at(index: number): Peer {
    const peer = this.peers[index]
    if (peer === undefined) throw new Error(`there is no peer ${index}`)
    return peer
  }

  /** Creates a peer without starting it. It gets a mock IPFS node unless the options name another. */
  async make(bins = OUR_BINS, options: Partial<PeerOptions> = {}): Promise<Peer> {
    const namespace = options.namespace ?? this.#options.namespace
    const index = this.peers.length
    const peer = await Peer.init({
      directory: join(this.#directory.path, `peer${index}`),
      bins,
      ...(namespace && { namespace }),
      ...(!('ipfsPort' in options) && { ipfsPort: await this.#mock(namespace) }),
      ...options,
      init: options.init ?? (bins === OUR_BINS ? [] : ['--datastore', 'leveldb']),
      env: {
        ...(this.#options.intervals === 'default' ? {} : QUICK),
        CLUSTER_SECRET: this.secret,
        CLUSTER_PEERNAME: `peer${index}`,
        ...this.#options.env,
        ...options.env
      }
    })
    this.peers.push(peer)
    return peer
  }

  /** Starts a peer and joins it to the running ones. */
  async join(peer: Peer): Promise<void> {
    const others = this.peers.filter((other) => other !== peer && other.running)
    // All addresses: without mDNS, a Go peer does not discover the other peers through one of them.
    const bootstrap = others.map(({ swarmAddress }) => swarmAddress).join(',')
    await peer.start('ready', bootstrap === '' ? [] : ['--bootstrap', bootstrap])
  }

  /** Starts peers in parallel and waits until all have their metrics. */
  async joinAll(peers: readonly Peer[]): Promise<void> {
    const [first] = peers
    // The others need a running peer to join.
    if (first !== undefined && !this.peers.some(({ running }) => running)) await this.join(first)
    await Promise.all(peers.filter(({ running }) => !running).map(async (peer) => this.join(peer)))
    await this.settled()
  }

  /** Creates and starts a peer. */
  async add(bins?: string, options?: Partial<PeerOptions>): Promise<Peer> {
    const peer = await this.make(bins, options)
    await this.join(peer)
    return peer
  }

  /**
   * Waits until each running peer has the current metrics of all, which allocations and peer lists depend on.
   *
   * @param ignored - the IDs of members that this object does not manage, such as followers
   */
  async settled(ignored: readonly string[] = []): Promise<void> {
    const peers = this.peers.filter(({ running }) => running)
    const wanted = peers.map(({ id }) => id).sort()
    for (const peer of peers) {
      for (const name of ['ping', 'freespace', 'tag:group']) await waitForMetric(peer, name, wanted, ignored)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.peers.map(async (peer) => peer.dispose()))
    await Promise.all(this.#nodes.map(async (node) => node.stop()))
    this.#directory[Symbol.dispose]()
  }

  async #mock(namespace: Namespace | undefined): Promise<number> {
    const node = await mockIpfs(namespace)
    this.#nodes.push(node)
    return node.port
  }
}

async function waitForMetric(
  peer: Peer,
  name: string,
  wanted: readonly string[],
  ignored: readonly string[]
): Promise<void> {
  let known: string[] = []
  await until(async () => {
    const metrics = (await (await fetch(`${peer.rest}/monitor/metrics/${name}`)).json()) as { peer: string }[]
    known = metrics
      .map((metric) => metric.peer)
      .filter((id) => !ignored.includes(id))
      .sort()
    return known.join() === wanted.join()
  }).catch((cause: unknown) => {
    const missing = wanted.filter((id) => !known.includes(id))
    throw new Error(`${peer.id} has no metric ${name} of ${missing.join(', ')}, only of ${known.join(', ')}`, { cause })
  })
}
