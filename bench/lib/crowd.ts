/** A collaborative cluster on an isolated switch, with a network namespace for each real peer. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { TestCluster } from '../../e2e/harness/cluster.ts'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { Follower } from '../../e2e/harness/follower.ts'
import { Namespace } from '../../e2e/harness/namespace.ts'
import { OUR_BINS } from '../../e2e/harness/peer.ts'
import type { Peer } from '../../e2e/harness/peer.ts'
import { Program } from '../../e2e/harness/process.ts'
import { Publisher, templateOf } from '../../e2e/harness/publisher.ts'
import type { LightFollowersInit } from '../programs/light-followers.ts'

const TRUSTED_PEERS = 3
const DEFAULT_HIGH_WATER = 400
const ETHERNET_HEADER = 14

/** The light followers have addresses in 10.128.0.0/9, behind this router. */
const ROUTER = '10.0.0.254'
const LIGHT_NETWORK = '10.128.0.0/9'
const SUBNETS = { awake: '10.128', asleep: '10.129' }

/** A process with light followers. */
export interface LightFollowers {
  /** Returns true if each of its awake followers has a pubsub stream to each trusted peer. */
  areConnected(): boolean
}

export class Crowd implements AsyncDisposable {
  readonly followers: Follower[] = []
  readonly cluster: TestCluster
  readonly #parts = new AsyncDisposableStack()
  readonly #directory = this.#parts.use(temporaryDirectory())
  readonly #hub: Namespace
  readonly #hosts: Namespace[] = []
  readonly #sleepers: Program[] = []

  private constructor(hub: Namespace, env: Record<string, string>) {
    this.#hub = this.#parts.use(hub)
    this.cluster = this.#parts.use(new TestCluster({ intervals: 'default', env }))
    hub.becomeSwitch()
    hub.run('ip', 'address', 'add', `${ROUTER}/24`, 'dev', 'switch')
    hub.run('ip', 'route', 'add', 'local', LIGHT_NETWORK, 'dev', 'lo')
    // Like NAT routers, the hosts of the light followers drop unsolicited packets.
    this.#drop('input', `ip daddr ${LIGHT_NETWORK} tcp flags & (syn | ack) == syn`)
    this.#drop('input', `ip daddr ${LIGHT_NETWORK} meta l4proto udp`)
  }

  /** @param env - for the trusted peers, from which the configuration of the followers is derived */
  static async open(env: Record<string, string> = {}): Promise<Crowd> {
    return new Crowd(await Namespace.open(), { ...env, CLUSTER_IPFSNODE_PROFILE: 'private' })
  }

  /** @param followers - the number of followers that the connection limits must allow */
  async startTrusted(followers: number): Promise<void> {
    const { peers } = this.cluster
    while (peers.length < TRUSTED_PEERS) {
      await this.cluster.make(OUR_BINS, { ...(await this.#addHost()), ipfsPort: undefined })
    }
    const lowWater = Math.ceil(1.1 * followers)
    // These settings come after `init`, so that the configuration of the followers keeps the default limits.
    for (const { env } of peers) {
      env.CLUSTER_CRDT_TRUSTEDPEERS = peers.map(({ id }) => id).join()
      if (lowWater <= DEFAULT_HIGH_WATER) continue
      env.CLUSTER_CONNECTIONMANAGER_LOWWATER = String(lowWater)
      env.CLUSTER_CONNECTIONMANAGER_HIGHWATER = String(Math.ceil(1.5 * followers))
    }
    await this.cluster.joinAll(peers)
  }

  /** Starts an `ipfs-cluster-follow` that all other real peers can reach. */
  async addFollower(): Promise<void> {
    const { namespace, host } = await this.#addHost()
    const { peers } = this.cluster
    const template = templateOf(this.cluster.at(0))
    template.cluster.peername = host
    template.cluster.listen_multiaddress = ['/ip4/0.0.0.0/tcp/9096']
    template.cluster.peer_addresses = peers.map(({ swarmAddress }) => swarmAddress)
    template.consensus.crdt = { ...template.consensus.crdt, trusted_peers: peers.map(({ id }) => id) }
    const directory = join(this.#directory.path, host)
    // The harness would shorten the ping interval.
    const follower = new Follower({ directory, namespace, env: { CLUSTER_MONITORPINGINTERVAL: '15s' } })
    this.#parts.defer(() => follower.dispose())
    await using publisher = await Publisher.start(join(directory, 'published'), namespace)
    await follower.run('--init', publisher.publish('service.json', template), '--embedded-ipfs')
    this.followers.push(follower)
  }

  /** Starts a process with light followers. Those of the kind `asleep` are awake until {@link putToSleep}. */
  addLight(kind: keyof typeof SUBNETS, options: Pick<LightFollowersInit, 'ping' | 'awake' | 'silent'>): LightFollowers {
    const trusted = this.cluster.peers.map(({ swarmAddress }) => swarmAddress)
    const init: LightFollowersInit = { ...options, trusted, secret: this.cluster.secret, subnet: SUBNETS[kind] }
    const args = [
      ...process.execArgv,
      join(import.meta.dirname, '../programs/light-followers.ts'),
      JSON.stringify(init)
    ]
    const program = new Program(process.execPath, args, { prefix: this.#hub.prefix })
    this.#parts.defer(async () => void (await program.stop('SIGKILL')))
    if (kind === 'asleep') this.#sleepers.push(program)
    return {
      areConnected() {
        if (!program.running) throw new Error(`the light followers have exited:\n${program.stderr}`)
        return Number(program.stdout.trimEnd().split('\n').at(-1)) === TRUSTED_PEERS * options.awake
      }
    }
  }

  /** Drops all packets of the followers that sleep, so that the peers see no end of their connections. */
  async putToSleep(): Promise<void> {
    this.#drop('input', `ip daddr ${SUBNETS.asleep}.0.0/16`)
    this.#drop('output', `ip saddr ${SUBNETS.asleep}.0.0/16`)
    await Promise.all(this.#sleepers.map((program) => program.stop('SIGKILL')))
  }

  /** Returns the IP bytes that each host has sent to other hosts: first the trusted peers, then the real followers. */
  bytesSent(): number[] {
    return this.#hosts.map(({ pid }) => {
      const counters = /cable:(.*)/.exec(readFileSync(`/proc/${pid}/net/dev`, 'utf8'))?.[1] ?? ''
      const [bytes = NaN, packets = NaN] = counters.trim().split(/ +/).slice(8).map(Number)
      return bytes - ETHERNET_HEADER * packets
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#parts.disposeAsync()
  }

  async #addHost(): Promise<{ namespace: Namespace; host: string }> {
    const namespace = this.#parts.use(await Namespace.open())
    const host = `10.0.0.${this.#hosts.push(namespace)}`
    namespace.connectToSwitch(this.#hub, host)
    namespace.run('ip', 'route', 'add', LIGHT_NETWORK, 'via', ROUTER)
    return { namespace, host }
  }

  #drop(hook: 'input' | 'output', match: string): void {
    this.#hub.run('nft', `table ip crowd { chain ${hook} { type filter hook ${hook} priority 0; ${match} drop; }; }`)
  }
}

/** Returns the current ping of each member that a peer counts as up. */
export async function pingsOf(peer: Peer): Promise<Map<string, string>> {
  const response = await fetch(`${peer.rest}/monitor/metrics/ping`, { signal: AbortSignal.timeout(10_000) })
  const metrics = (await response.json()) as { peer: string; value: string }[]
  return new Map(metrics.map(({ peer: id, value }) => [id, value]))
}
