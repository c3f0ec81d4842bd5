/** Clusters whose peers each have a real IPFS node: the embedded one for our programs, and Kubo for others. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { TestCluster } from '../../e2e/harness/cluster.ts'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { DistantLink } from '../../e2e/harness/distant-link.ts'
import { startKubo } from '../../e2e/harness/ipfs.ts'
import type { Kubo } from '../../e2e/harness/ipfs.ts'
import { OUR_BINS } from '../../e2e/harness/peer.ts'
import type { Peer, PeerOptions } from '../../e2e/harness/peer.ts'
import { childrenOf, cpuSeconds, memory } from './process-cost.ts'
import type { Figure, ScenarioContext } from './scenario.ts'

export const KUBO_BIN = process.env.IPFS_KUBO_BIN

/** Milliseconds between two readings of the memory, each of which takes some CPU time from the peers. */
const MEMORY_INTERVAL = 500

/** Peers and their IPFS nodes on this machine. */
export class Stack implements AsyncDisposable {
  readonly #parts = new AsyncDisposableStack()
  readonly #directory = this.#parts.use(temporaryDirectory())
  readonly #kubos = new Map<Peer, Kubo>()
  readonly #relays: DistantLink[] = []
  readonly #bins: string
  readonly #peerRoundTrip: number
  readonly #peerOptions: Partial<PeerOptions>
  readonly cluster: TestCluster

  /** @param peerRoundTrip - between the cluster peers, in milliseconds */
  constructor({ bins, env }: ScenarioContext, peerRoundTrip = 0, peerOptions: Partial<PeerOptions> = {}) {
    this.#peerOptions = peerOptions
    this.#peerRoundTrip = peerRoundTrip
    this.#bins = bins
    this.#parts.defer(async () => {
      for (const relay of this.#relays) relay[Symbol.dispose]()
      await Promise.all(this.#kubos.values().map((kubo) => kubo.kill()))
    })
    // The scenario connects the nodes, so that it controls their round trip.
    const own = { CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '0s', CLUSTER_CRDT_TRUSTEDPEERS: '*', ...env }
    this.cluster = this.#parts.use(new TestCluster({ intervals: 'default', env: own }))
  }

  /** False for other programs than ours, unless `IPFS_KUBO_BIN` is set. */
  static supports({ bins }: ScenarioContext): boolean {
    return bins === OUR_BINS || KUBO_BIN !== undefined
  }

  /**
   * Starts a peer, and connects its node to the others.
   *
   * @param roundTrip - between the nodes, in milliseconds
   * @param env - for this peer only
   */
  async add(roundTrip = 0, env: Record<string, string> = {}): Promise<Peer> {
    const kubo = this.#bins === OUR_BINS ? undefined : await this.#startKubo()
    const peer = await this.cluster.make(this.#bins, { ...this.#peerOptions, ipfsPort: kubo?.port, env })
    await (this.#peerRoundTrip === 0 ? this.cluster.join(peer) : this.#joinDistantly(peer))
    if (kubo !== undefined) this.#kubos.set(peer, kubo)
    await this.#connect(peer, roundTrip)
    return peer
  }

  /**
   * Restarts a peer with its embedded node, and waits until it has the metrics of the other peers.
   *
   * @param followers - the IDs of the followers of the cluster
   */
  async restart(peer: Peer, followers: readonly string[] = []): Promise<void> {
    await peer.stop()
    await this.cluster.join(peer)
    await this.#connect(peer, 0)
    await this.cluster.settled(followers)
  }

  /** Starts a peer that the others reach only through a relay. */
  async #joinDistantly(peer: Peer): Promise<void> {
    const port = Number(peer.env.CLUSTER_LISTENMULTIADDRESS?.split('/').at(-1))
    peer.env.CLUSTER_ANNOUNCEMULTIADDRESS = await this.#relay(port, this.#peerRoundTrip)
    const others = this.cluster.peers.filter(({ running }) => running)
    const bootstrap = others.map(({ env, id }) => `${env.CLUSTER_ANNOUNCEMULTIADDRESS}/p2p/${id}`).join(',')
    await peer.start('ready', bootstrap === '' ? [] : ['--bootstrap', bootstrap])
  }

  async #connect(peer: Peer, roundTrip: number): Promise<void> {
    for (const other of this.cluster.peers.filter((each) => each.running && each !== peer)) {
      const { Addresses } = JSON.parse(await ipfs(other, 'id')) as { Addresses: string[] }
      const [, port = '', id = ''] = /\/tcp\/(\d+)\/p2p\/(\w+)/.exec(Addresses.join()) ?? []
      const reached = roundTrip === 0 ? `/ip4/127.0.0.1/tcp/${port}` : await this.#relay(Number(port), roundTrip)
      await ipfs(peer, `swarm/connect?arg=${reached}/p2p/${id}`)
    }
  }

  /** Bytes that have passed with a delay. */
  get relayedBytes(): number {
    return sum(this.#relays.map(({ bytes }) => bytes))
  }

  /** The port of the gateway of the IPFS node of a peer. */
  gatewayPort(peer: Peer): number {
    return (this.#kubos.get(peer) ?? peer).gatewayPort
  }

  /** Wall time of an action, the CPU time of all peers and nodes, and the peak memory of the busiest pair. */
  async measure(name: string, action: () => Promise<unknown>): Promise<Figure[]> {
    let peak = 0
    // Linux records no peak of the PSS.
    const sampling = setInterval(() => (peak = Math.max(peak, this.memory())), MEMORY_INTERVAL)
    const start = performance.now()
    const before = this.cpu()
    await action().finally(() => clearInterval(sampling))
    return [
      { name, value: (performance.now() - start) / 1000, unit: 's' },
      { name: `${name}: CPU`, value: this.cpu() - before, unit: 's' },
      { name: `${name}: peak memory`, value: Math.max(peak, this.memory()), unit: 'MiB' }
    ]
  }

  /** CPU seconds that the running peers and nodes have used. */
  cpu(): number {
    return sum(this.#hosts().flat().map(cpuSeconds))
  }

  /** The PSS of the largest pair of a peer and its node, in MiB. */
  memory(): number {
    const peers = this.cluster.peers.filter(({ running }) => running)
    return Math.max(...peers.map((peer) => memory(peer.daemon.pid) + memory(this.#kubos.get(peer)?.pid)))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#parts.disposeAsync()
  }

  /** The process of each running peer, and that of its node. */
  #hosts(): number[][] {
    return this.cluster.peers
      .filter(({ running }) => running)
      .map((peer) => [peer.daemon.pid, this.#kubos.get(peer)?.pid ?? childrenOf(peer.daemon.pid)].flat())
  }

  /** Like our nodes, it announces nothing. */
  async #startKubo(): Promise<Kubo> {
    const repo = join(this.#directory.path, String(this.#kubos.size))
    mkdirSync(repo)
    const kubo = await startKubo(KUBO_BIN ?? 'ipfs', repo)
    await post(`${kubo.rpc}/config?arg=Routing.Type&arg=none`)
    await kubo.stop()
    await kubo.start()
    return kubo
  }

  /** @returns the multiaddr at which a relay with that round trip leads to a port */
  async #relay(port: number, roundTrip: number): Promise<string> {
    const link = await DistantLink.open(port, roundTrip)
    this.#relays.push(link)
    return link.host
  }
}

/** @throws Error unless the response has the status 200 @returns its body */
export async function post(url: string, body?: FormData): Promise<string> {
  const response = await fetch(url, { method: 'POST', ...(body && { body }) })
  const text = await response.text()
  if (!response.ok) throw new Error(`${url} failed with status ${response.status}: ${text}`)
  return text
}

/** Calls the IPFS node of a peer. */
export function ipfs(peer: Peer, command: string, body?: FormData): Promise<string> {
  return post(`${peer.ipfsRpc}/${command}`, body)
}

/** The number of blocks in the IPFS node of a peer. */
export async function blockCount(peer: Peer): Promise<number> {
  return (JSON.parse(await ipfs(peer, 'repo/stat')) as { NumObjects: number }).NumObjects
}

function sum(values: readonly number[]): number {
  return values.reduce((a, b) => a + b, 0)
}
