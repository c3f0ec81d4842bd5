import { join } from 'node:path'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import type { MockIpfs } from '../harness/mock-ipfs.ts'
import { startMockIpfs } from '../harness/mock-ipfs.ts'
import type { Peer, PeerOptions } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { freePorts } from '../harness/ports.ts'
import { LONG_GRACE_PERIOD } from '../harness/safeguards.ts'
import { SmallDisk } from '../harness/small-disk.ts'

/** Owns the peers, IPFS nodes and disks of one alert scenario. All peers serve metrics. */
export class AlertTestbed implements AsyncDisposable {
  // With shortened intervals, metrics expire on a busy machine, which triggers alerts without a fault.
  readonly cluster: TestCluster = new TestCluster({
    intervals: 'default',
    // An alert must fire before a repair hides its fault.
    env: { CLUSTER_METRICS_ENABLESTATS: 'true', ...LONG_GRACE_PERIOD }
  })
  readonly #directory = temporaryDirectory()
  readonly #cleanups: (() => unknown)[] = []

  /** Directory for temporary files. */
  get directory(): string {
    return this.#directory.path
  }

  /** Creates a peer without starting it. */
  async makePeer(options: Partial<PeerOptions>): Promise<Peer> {
    const [port = 0] = await freePorts(1)
    const env = { CLUSTER_METRICS_PROMETHEUSENDPOINT: `/ip4/127.0.0.1/tcp/${port}`, ...options.env }
    return this.cluster.make(OUR_BINS, { ...options, env })
  }

  /** Starts a peer with a mock IPFS node, and waits until it has joined the cluster. */
  async addPeer(env: Record<string, string> = {}): Promise<{ peer: Peer; node: MockIpfs }> {
    const node = await startMockIpfs()
    this.defer(() => node.stop())
    const peer = await this.makePeer({ ipfsPort: node.port, env })
    await this.cluster.joinAll([peer])
    return { peer, node }
  }

  mountDisk(megabytes: number): SmallDisk {
    const disk = new SmallDisk(join(this.directory, 'disk'), megabytes)
    this.defer(() => disk[Symbol.dispose]())
    return disk
  }

  /** Registers a function that runs on disposal, after the peers are killed. */
  defer(cleanup: () => unknown): void {
    this.#cleanups.push(cleanup)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster[Symbol.asyncDispose]()
    for (const cleanup of this.#cleanups) await cleanup()
    this.#directory[Symbol.dispose]()
  }
}

/** Divides the times in the expression of an alert by `speedup`. */
export function shortened(expression: string, speedup: number): string {
  return expression
    .replace(/\[(\d+)([mh])\]/g, (_, count, unit) => `[${(Number(count) * (unit === 'h' ? 3600 : 60)) / speedup}s]`)
    .replace(/(\d+) \* (86400|3600)/g, (_, count, seconds) => String((Number(count) * Number(seconds)) / speedup))
}
