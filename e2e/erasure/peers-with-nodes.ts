import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { TWO_TO_THREE_REPLICAS } from '../harness/replicas.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { Outsider } from '../harness/outsider.ts'
import type { Peer } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'

/** Lost shards are rebuilt; what is in replicas is of no concern here. */
const ENV = { ...TWO_TO_THREE_REPLICAS, CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '1s' }

/** A cluster whose peers are lost together with their IPFS nodes, which are of either kind. */
export class PeersWithNodes implements AsyncDisposable {
  readonly cluster: TestCluster
  readonly #parts: AsyncDisposableStack
  readonly #directory: string
  readonly #network: Namespace
  readonly #kubos = new Map<Peer, Kubo>()

  private constructor(parts: AsyncDisposableStack, directory: string, network: Namespace) {
    this.#parts = parts
    this.#directory = directory
    this.#network = network
    this.cluster = parts.use(new TestCluster({ env: ENV, namespace: network }))
  }

  static async open(): Promise<PeersWithNodes> {
    const parts = new AsyncDisposableStack()
    const { path } = parts.use(temporaryDirectory())
    const network = parts.use(await Namespace.open())
    return new PeersWithNodes(parts, path, network)
  }

  get running(): Peer[] {
    return this.cluster.peers.filter(({ running }) => running)
  }

  /** Starts that many more peers, and waits until all know them. */
  async add(nodes: 'embedded' | 'kubo', count = 1): Promise<void> {
    const added: Peer[] = []
    for (let i = 0; i < count; i++) {
      const kubo = nodes === 'kubo' ? await this.#startKubo() : undefined
      const peer = await this.cluster.make(OUR_BINS, { ipfsPort: kubo?.port })
      if (kubo !== undefined) this.#kubos.set(peer, kubo)
      added.push(peer)
    }
    await this.cluster.joinAll(added)
  }

  /** Ends peers as a power cut would. */
  async kill(peers: readonly Peer[]): Promise<void> {
    const kill = async (peer: Peer): Promise<void> => {
      await peer.killWithNode()
      await this.#kubos.get(peer)?.kill()
    }
    await Promise.all(peers.map(kill))
  }

  /** Starts peers again, and waits until all know them. */
  async restart(peers: readonly Peer[]): Promise<void> {
    await Promise.all(peers.map(async (peer) => this.#kubos.get(peer)?.start()))
    await this.cluster.joinAll(peers)
  }

  /** Starts a Kubo that is connected to the IPFS nodes of all peers that run. */
  async outsider(): Promise<Outsider> {
    const rpcs = this.running.map(({ ipfsRpc }) => ipfsRpc)
    return Outsider.start(pathOf('kubo'), this.#network, rpcs)
  }

  /** The SHA-256 of a file as such a Kubo reads it. */
  async readOutside(root: string): Promise<string> {
    await using outsider = await this.outsider()
    return await outsider.digestOf(root)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#parts.disposeAsync()
  }

  async #startKubo(): Promise<Kubo> {
    const directory = join(this.#directory, `kubo${this.#kubos.size}`)
    mkdirSync(directory)
    const kubo = await startKubo(pathOf('kubo'), directory, this.#network)
    this.#parts.defer(() => kubo.kill())
    return kubo
  }
}
