import { appendFileSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { ClusterClient } from '@ipfs-cluster/client'
import { clientOf } from '../harness/client.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Machines } from '../harness/machines.ts'
import type { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'
import type { Outcome, RunOptions } from '../harness/process.ts'
import { killAllIn } from '../harness/processes.ts'
import { until } from '../harness/until.ts'
import { VirtualDisk } from '../harness/virtual-disk.ts'

const DISK_MEGABYTES = 1000

/** Seconds. */
const CTL_TIMEOUT = 60

/** Shortens the delays after which removed content is freed. */
const ENV = {
  CLUSTER_IPFSNODE_PROFILE: 'private',
  CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '3s',
  CLUSTER_STATESYNCINTERVAL: '15s',
  CLUSTER_ACCESS_UNPINAFTER: '5s'
}

/** A machine with a peer and its embedded IPFS node. */
export interface Host {
  readonly name: string
  readonly peer: Peer
  readonly namespace: Namespace
  readonly disk: VirtualDisk
  /** The peer ID. `peer.id` reads the disk, which can be without power. */
  readonly id: string
  /** `offset` is the number of milliseconds by which the clock of the peer is wrong. */
  readonly clock: { offset: number }
  /** Has the token of an administrator. It reaches the peer also during a partition. */
  readonly client: ClusterClient
}

export interface TestbedOptions {
  readonly consensus: 'crdt' | 'raft'
  readonly peers: 1 | 3
}

/** A cluster that was set up with `init --production` and invitations. Each peer has its own network and disk. */
export class Testbed implements AsyncDisposable {
  readonly consensus: TestbedOptions['consensus']
  readonly hosts: readonly Host[]
  /** Of an administrator. */
  readonly token: string
  /** Home and working directory of `ipfs-cluster-ctl`, which is on none of the hosts. */
  readonly home: string
  readonly #resources: AsyncDisposableStack

  private constructor(
    resources: AsyncDisposableStack,
    { consensus, hosts, token, home }: Pick<Testbed, 'consensus' | 'hosts' | 'token' | 'home'>
  ) {
    this.#resources = resources
    this.consensus = consensus
    this.hosts = hosts
    this.token = token
    this.home = home
  }

  static async open({ consensus, peers }: TestbedOptions): Promise<Testbed> {
    await using resources = new AsyncDisposableStack()
    const directory = resources.use(temporaryDirectory()).path
    const machines = resources.use(await Machines.open())
    const disks = Array.from({ length: peers }, (_, i) =>
      resources.use(new VirtualDisk(join(directory, `peer${i}`), DISK_MEGABYTES))
    )
    const cluster = resources.use(new TestCluster({ env: ENV }))
    // A paused IPFS node would not notice the end of its peer.
    resources.defer(() => killAllIn(directory))
    const hosts: Omit<Host, 'client'>[] = []
    for (const [i, disk] of disks.entries()) {
      const init =
        i === 0
          ? ['--production', '--consensus', consensus]
          : ['--join', await runOnHost(cluster.at(0), 'peers', 'invite')]
      const machine = await machines.add()
      const peer = await cluster.make(OUR_BINS, { ...machine, directory: disk.path, ipfsPort: undefined, init })
      await peer.start()
      hosts.push({ name: `peer${i}`, id: peer.id, peer, namespace: machine.namespace, disk, clock: { offset: 0 } })
    }
    await runOnHost(cluster.at(0), 'user', 'add', 'operator', '--role', 'admin')
    const token = await runOnHost(cluster.at(0), 'token', 'add', '--user', 'operator')
    const home = join(directory, 'client')
    mkdirSync(home)
    const connected = hosts.map((host) => ({ ...host, client: clientOf(host.peer, token) }))
    for (const { client } of connected) resources.defer(() => client.close())
    for (const { client } of connected) {
      await until(async () => (await client.metrics('freespace').catch(() => [])).length === peers)
    }
    return new Testbed(resources.move(), { consensus, hosts: connected, token, home })
  }

  /** Runs `ipfs-cluster-ctl` against a host, as the administrator. */
  ctl({ peer }: Host, ...args: string[]): Promise<Outcome> {
    const host = `/ip4/127.0.0.1/tcp/${new URL(peer.rest).port}`
    const env = { HOME: this.home, CLUSTER_TOKEN: this.token, CLUSTER_KEY_FILE: 'key.txt' }
    return runCtl(['--host', host, `--timeout=${CTL_TIMEOUT}`, ...args], { cwd: this.home, env })
  }

  /** Appends the log of the current process of a peer to its file in a directory. */
  saveLog({ name, peer }: Host, directory: string): void {
    appendFileSync(join(directory, `${name}.log`), peer.daemon.stderr)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#resources.disposeAsync()
  }
}

function runCtl(args: readonly string[], options: RunOptions): Promise<Outcome> {
  return runProgram(join(OUR_BINS, 'ipfs-cluster-ctl'), args, options)
}

/** Runs `ipfs-cluster-ctl` as the account of a peer, which needs no token. Returns the last word of its output. */
async function runOnHost({ env, prefix }: Peer, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runCtl(args, { env, prefix })
  if (code !== 0) throw new Error(`${args.join(' ')} has failed:\n${stdout}${stderr}`)
  return stdout.trim().split(' ').at(-1) ?? ''
}
