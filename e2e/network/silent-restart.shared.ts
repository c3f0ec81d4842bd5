import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Namespace } from '../harness/namespace.ts'
import type { Peer } from '../harness/peer.ts'
import { pin, untilPinsetsMatch } from '../harness/pins.ts'
import { until } from '../harness/until.ts'

const STAYING = '10.78.0.1'
const FIRST_HOST = 2
const addressOf = (host: number): string => `10.78.0.${host}`

/**
 * Two peers on two machines, of which one restarts without closing its connections. Heads are rebroadcast at the default
 * interval, so that a lost one is not covered up.
 */
export class SilentRestarts implements AsyncDisposable {
  readonly staying: Peer
  readonly returning: Peer
  readonly #machines: readonly [Namespace, Namespace]
  readonly #resources: AsyncDisposableStack
  readonly #cids: string[] = []
  #host = FIRST_HOST

  private constructor(cluster: TestCluster, machines: [Namespace, Namespace], resources: AsyncDisposableStack) {
    this.staying = cluster.at(0)
    this.returning = cluster.at(1)
    this.#machines = machines
    this.#resources = resources
  }

  /** The parameters are the directories of the programs of each peer. */
  static async start(staying: string, returning: string): Promise<SilentRestarts> {
    await using resources = new AsyncDisposableStack()
    const here = resources.use(await Namespace.open())
    const there = resources.use(await Namespace.open())
    here.connect(there, STAYING, addressOf(FIRST_HOST))
    there.run('nft', 'table ip cut { chain in { type filter hook input priority 0; }; }')
    there.run('nft', 'table ip cut { chain out { type filter hook output priority 0; }; }')
    const cluster = resources.use(new TestCluster({ intervals: 'default', env: { CLUSTER_MONITORPINGINTERVAL: '3s' } }))
    await cluster.add(staying, { namespace: here, host: STAYING })
    await cluster.add(returning, { namespace: there, host: '0.0.0.0' })
    // It finds the other peer by its configuration, since a killed Go peer leaves no peerstore file.
    cluster.at(1).env['CLUSTER_PEERADDRESSES'] = cluster.at(0).swarmAddress
    const peers = [cluster.at(0), cluster.at(1)] as const
    // Twice, since a joining peer gets its first metrics by RPC, before the pubsub mesh exists.
    await untilMetricsArrive(peers, 60_000)
    await untilMetricsArrive(peers, 60_000)
    return new SilentRestarts(cluster, [here, there], resources.move())
  }

  /** Kills the peer and starts it again. The other peer gets no FIN and no RST for the old connections, ever. */
  async restart(address: 'same address' | 'new address'): Promise<void> {
    const [, machine] = this.#machines
    const sockets = machine.run('ss', '-Htn', 'state', 'established', 'dst', STAYING).trim().split('\n')
    for (const socket of sockets) {
      const [local, remote] = [...socket.matchAll(/:(\d+)/g)].map(([, port]) => port)
      machine.run(
        'nft',
        `add rule ip cut out ip saddr ${addressOf(this.#host)} tcp sport ${local} tcp dport ${remote} drop`
      )
      machine.run(
        'nft',
        `add rule ip cut in ip daddr ${addressOf(this.#host)} tcp sport ${remote} tcp dport ${local} drop`
      )
    }
    await this.returning.kill()
    if (address === 'new address') {
      machine.run('ip', 'address', 'del', `${addressOf(this.#host)}/24`, 'dev', 'cable')
      machine.run('ip', 'address', 'add', `${addressOf(++this.#host)}/24`, 'dev', 'cable')
    }
    await this.returning.start()
  }

  /** Pins a new CID on each peer, and waits until both have both. */
  async pinOnBothSides(timeoutMs: number): Promise<void> {
    const peers = [this.staying, this.returning]
    for (const peer of peers) {
      const cid = rawCid(`pin ${this.#cids.length}`).toString()
      this.#cids.push(cid)
      await pin(peer, cid)
    }
    await untilPinsetsMatch(peers, this.#cids, timeoutMs)
  }

  /** Waits until each peer has a metric that the other one publishes from now on. Metrics travel by pubsub only. */
  async untilMetricsArrive(timeoutMs: number): Promise<void> {
    await untilMetricsArrive([this.staying, this.returning], timeoutMs)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#resources.disposeAsync()
  }
}

async function untilMetricsArrive([a, b]: readonly [Peer, Peer], timeoutMs: number): Promise<void> {
  const hears = async (peer: Peer, other: Peer): Promise<void> => {
    const expiry = async (at: Peer): Promise<number> => {
      const response = await fetch(`${at.rest}/monitor/metrics/ping`)
      const metrics = (await response.json()) as { peer: string; expire: number }[]
      return metrics.find((metric) => metric.peer === other.id)?.expire ?? 0
    }
    await until(async () => (await expiry(other)) > 0, timeoutMs)
    const latest = await expiry(other)
    await until(async () => (await expiry(peer)) > latest, timeoutMs)
  }
  await Promise.all([hears(a, b), hears(b, a)])
}
