import { randomBytes } from 'node:crypto'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { LOCAL_SOCKET } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import { nodeClient } from '@ipfs-cluster/client/node'
import { CID } from 'multiformats/cid'
import { severityOf, verdictOf } from '../../packages/console/src/logic/verdict.ts'
import { readAlertRules } from '../../scripts/lib/metrics-page.ts'
import type { PeerOptions } from '../harness/peer.ts'
import type { Outcome } from '../harness/process.ts'
import { runProgram } from '../harness/process.ts'
import { Prometheus } from '../harness/prometheus.ts'
import { until } from '../harness/until.ts'
import { AlertTestbed, shortened } from './alert-testbed.shared.ts'

/** Seconds between two pings. A peer polls the holdings of the others as often, and checks its health half as often. */
const PING_INTERVAL = 2

const SCRAPE_INTERVAL_MS = 1000

/** Shortens the ranges in the rules, so that they do not reach far back into earlier events. */
const SPEEDUP = 100

/** By exit status of `health checks`. */
const EXIT_STATES = ['ok', 'warning', 'critical', 'unknown']

const ENV = {
  CLUSTER_MONITORPINGINTERVAL: `${PING_INTERVAL}s`,
  CLUSTER_PUBSUBMON_CHECKINTERVAL: '1s',
  CLUSTER_DISK_METRICTTL: '6s',
  CLUSTER_TAGS_METRICTTL: '6s',
  CLUSTER_CRDT_REBROADCASTINTERVAL: '2s'
}

const RULES = readAlertRules()

/** The severity on each surface, and the reasons. */
export interface Report {
  readonly severities: Readonly<Record<'exitStatus' | 'checks' | 'console' | 'rules', string | undefined>>
  /** Problems as `health checks` prints them. */
  readonly problems: readonly Readonly<Record<'name' | 'state' | 'text' | 'advice', string>>[]
  /** Rules whose expression is true. */
  readonly alerts: readonly string[]
}

/** Peers with embedded IPFS nodes, and a Prometheus that scrapes them. All requests go to the first peer. */
export class SeverityTestbed extends AlertTestbed {
  #prometheus: Prometheus | undefined
  #client: ClusterClient | undefined

  get client(): ClusterClient {
    return (this.#client ??= nodeClient({ hosts: [this.#host] }))
  }

  /** Creates peers without starting them. */
  async makePeers(count: number, options: Partial<PeerOptions>): Promise<void> {
    const env = { ...ENV, ...options.env }
    while (this.cluster.peers.length < count) await this.makePeer({ ...options, ipfsPort: undefined, env })
  }

  /** Scrapes the peers that are running, and replaces an earlier Prometheus. */
  async startPrometheus(): Promise<void> {
    await this.#prometheus?.[Symbol.asyncDispose]()
    const running = this.cluster.peers.filter((peer) => peer.running)
    const peers = Object.fromEntries(running.map((peer, i) => [`peer${i}`, peer]))
    this.#prometheus = await Prometheus.start(peers, SCRAPE_INTERVAL_MS)
  }

  async tryCtl(...args: string[]): Promise<Outcome> {
    const { bins, env } = this.cluster.at(0)
    return runProgram(join(bins, 'ipfs-cluster-ctl'), ['--host', this.#host, ...args], { env })
  }

  /** @throws Error if the command fails */
  async ctl(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.tryCtl(...args)
    if (code !== 0) throw new Error(`${args.join(' ')} exited with ${code}: ${stdout}${stderr}`)
    return stdout.trim()
  }

  /** Writes a file with new content, and returns its path. */
  file(content: Uint8Array = randomBytes(10_000)): string {
    const path = join(this.directory, 'file')
    writeFileSync(path, content)
    return path
  }

  /** Uploads a file, and waits until all its peers have pinned it. */
  async upload(flags: readonly string[] = [], content?: Uint8Array): Promise<CID> {
    const cid = CID.parse(await this.ctl('add', '--quieter', '--wait', ...flags, this.file(content)))
    await until(async () => (await this.statusesOf(cid)).every((status) => status === 'pinned'))
    return cid
  }

  /** Status of a pin on each peer to which it is allocated. */
  async statusesOf(cid: CID): Promise<string[]> {
    const { peerMap } = await this.client.status(cid)
    return Object.values(peerMap).flatMap(({ status }) => (status === 'remote' ? [] : status))
  }

  /** Waits until Prometheus has the results of health checks that every running peer has made with new holdings. */
  async nextRound(): Promise<void> {
    const after = Date.now() / 1000 + PING_INTERVAL
    const query = `ipfscluster_worker_last_run_timestamp_seconds{worker="health-checks"} > ${after}`
    const running = this.cluster.peers.filter((peer) => peer.running)
    await until(async () => (await this.#prometheus?.query(query))?.length === running.length)
  }

  /** A rule counts without its `for` clause, as if the present state lasted. */
  async report(): Promise<Report> {
    const { code, stdout } = await this.tryCtl('--enc=json', 'health', 'checks')
    const problems = (stdout.match(/^\{.*?^\}/gms) ?? []).map((text) => JSON.parse(text) as Report['problems'][number])
    const firing = []
    for (const rule of RULES) {
      if ((await this.#prometheus?.query(shortened(rule.expr, SPEEDUP)))?.length) firing.push(rule)
    }
    return {
      severities: {
        exitStatus: EXIT_STATES[Number(code)],
        checks: worstOf(problems.map(({ state }) => state)),
        console: severityOf(verdictOf(await this.client.overview()), await this.client.healthChecks()),
        rules: worstOf(firing.map(({ labels }) => labels.severity))
      },
      problems: problems.map(({ name, state, text, advice }) => ({ name, state, text, advice })),
      alerts: firing.map(({ alert }) => alert)
    }
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await this.#client?.close()
    await this.#prometheus?.[Symbol.asyncDispose]()
    await super[Symbol.asyncDispose]()
  }

  /** The socket of a production peer works without a token or a valid certificate. */
  get #host(): string {
    const { directory, restPort } = this.cluster.at(0)
    const socket = join(directory, 'peer', LOCAL_SOCKET)
    return existsSync(socket) ? `/unix${socket}` : `/ip4/127.0.0.1/tcp/${restPort}`
  }
}

function worstOf(severities: readonly string[]): string {
  return ['critical', 'warning', 'unknown'].find((each) => severities.includes(each)) ?? 'ok'
}
