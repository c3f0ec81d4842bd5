import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryDirectory } from './directory.ts'
import { QUICK } from './cluster.ts'
import { Peer } from './peer.ts'
import { Program, runProgram } from './process.ts'
import { until } from './until.ts'
import type { HostKind, HostOptions, WanHost } from './wan.ts'
import { Wan } from './wan.ts'

const RPC_PORT = 5001
const TCP = '/ip4/0.0.0.0/tcp/4001'

/** Sections of Kubo's configuration, which replace those of `ipfs init` key by key. */
export type KuboConfig = Record<string, Record<string, unknown>>

/** A Kubo on a host of its own. */
export interface PublicKubo extends WanHost {
  id: string
  /** Multiaddr of its TCP port, with its ID. */
  address: string
  /** URL of its RPC API for the tests. */
  rpc: string
}

/** A cluster peer on the host of its IPFS node. */
export interface PublicPeer extends WanHost {
  peer: Peer
}

export interface PublicPeerOptions extends HostOptions {
  /** Environment variables. */
  env?: Record<string, string>
  /** A running peer whose cluster this one joins. @default a cluster of its own */
  joins?: PublicPeer
  /** The IPFS node, whose host the peer then shares. @default an embedded node on a new host */
  kubo?: PublicKubo | undefined
  /** Runs between `init` and the start. */
  prepare?(peer: PublicPeer): void
}

/**
 * A model of the public IPFS network on a {@link Wan}: Kubos as DHT servers and relays, a delegated router and an HTTP
 * gateway. Needs Kubo, nftables and, for {@link startRouter}, openssl.
 */
export class PublicNetwork implements AsyncDisposable {
  readonly servers: PublicKubo[] = []
  readonly wan: Wan
  readonly #kuboBin: string
  readonly #directory = temporaryDirectory()
  readonly #files = join(this.#directory.path, 'files')
  readonly #programs: Program[] = []
  readonly #peers: Peer[] = []
  #hasRouter = false

  private constructor(wan: Wan, kuboBin: string) {
    this.wan = wan
    this.#kuboBin = kuboBin
  }

  /** @param servers - number of DHT servers */
  static async open(kuboBin: string, servers: number): Promise<PublicNetwork> {
    const network = new PublicNetwork(await Wan.open(), kuboBin)
    for (let n = 0; n < servers; n++) await network.addServer()
    return network
  }

  /** Starts a DHT server that also serves AutoNAT and relays. */
  async addServer(): Promise<PublicKubo> {
    const server = await this.addKubo('public', {
      Routing: { Type: 'dhtserver' },
      Internal: { Libp2pForceReachability: 'public' },
      AutoNAT: { ServiceMode: 'enabled', Throttle: { GlobalLimit: 1000, PeerLimit: 100, Interval: '1m' } }
    })
    this.servers.push(server)
    return server
  }

  /** Starts a Kubo, by default a DHT client. @param swarmKey - content of its `swarm.key` */
  async addKubo(kind: HostKind, sections: KuboConfig = {}, swarmKey?: string): Promise<PublicKubo> {
    const host = await this.wan.addHost(kind)
    const path = join(this.#directory.path, `kubo-${host.ip}`)
    const env = { HOME: this.#directory.path, IPFS_PATH: path, IPFS_TELEMETRY: 'off' }
    const options = { env, prefix: host.namespace.prefix }
    const init = await runProgram(this.#kuboBin, ['init', '--profile=autoconf-off'], options)
    if (init.code !== 0) throw new Error(`ipfs init failed:\n${init.stderr}`)
    const config = JSON.parse(readFileSync(join(path, 'config'), 'utf8')) as KuboConfig
    const defaults: KuboConfig = {
      Addresses: { Swarm: [TCP], API: `/ip4/127.0.0.1/tcp/${RPC_PORT}`, Gateway: [] },
      Discovery: { MDNS: { Enabled: false } },
      AutoTLS: { Enabled: false },
      Swarm: { DisableNatPortMap: true },
      Routing: { Type: 'dhtclient' }
    }
    for (const [name, values] of [...Object.entries(defaults), ...Object.entries(sections)]) {
      config[name] = { ...config[name], ...values }
    }
    writeFileSync(join(path, 'config'), JSON.stringify({ ...config, Bootstrap: this.#bootstrap }))
    if (swarmKey !== undefined) writeFileSync(join(path, 'swarm.key'), swarmKey)
    await this.#run(new Program(this.#kuboBin, ['daemon'], options), /Daemon is ready/)
    const id = String(config['Identity']?.['PeerID'])
    const rpc = `http://127.0.0.1:${await host.namespace.reach(RPC_PORT)}/api/v0`
    return { ...host, id, rpc, address: `/ip4/${host.ip}/tcp/4001/p2p/${id}` }
  }

  /** Starts a peer whose node has the default addresses, and knows the DHT servers and the router that run by now. */
  async addPeer(kind: HostKind, options: PublicPeerOptions = {}): Promise<PublicPeer> {
    const { joins, kubo, ipv6 = false } = options
    const host = kubo ?? (await this.wan.addHost(kind, options))
    const any = ipv6 ? '/ip6/::' : '/ip4/0.0.0.0'
    const peer = await Peer.init({
      directory: join(this.#directory.path, `peer-${host.ip}`),
      namespace: host.namespace,
      ...(kubo && { ipfsPort: RPC_PORT }),
      env: {
        ...QUICK,
        CLUSTER_PEERNAME: `peer${this.#peers.length}`,
        CLUSTER_SECRET: joins?.peer.env['CLUSTER_SECRET'] ?? randomBytes(32).toString('hex'),
        CLUSTER_LISTENMULTIADDRESS: `${any}/tcp/9096`,
        ...(kubo === undefined && {
          CLUSTER_IPFSNODE_SWARMMULTIADDRESS: `${TCP},/ip6/::/tcp/4001`,
          CLUSTER_IPFSNODE_PROFILE: 'online',
          CLUSTER_IPFSNODE_ROUTERS: `https://${this.wan.ip}`,
          ...(this.servers.length > 0 && { CLUSTER_IPFSNODE_BOOTSTRAP: this.#bootstrap.join() })
        }),
        ...(this.#hasRouter && { NODE_EXTRA_CA_CERTS: join(this.#files, 'cert.pem') }),
        ...options.env
      }
    })
    options.prepare?.({ ...host, peer })
    const first = joins && `/ip${ipv6 ? 6 : 4}/${joins.ip}/tcp/9096/p2p/${joins.peer.id}`
    this.#peers.push(peer)
    await peer.start('ready', first === undefined ? [] : ['--bootstrap', first])
    return { ...host, peer }
  }

  /** Starts an HTTPS server that is a delegated router and a gateway, see {@link index} and {@link serve}. */
  async startRouter(): Promise<void> {
    mkdirSync(this.#files)
    const key = [
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:P-256',
      '-nodes',
      '-keyout',
      join(this.#files, 'key.pem')
    ]
    const names = ['-subj', '/CN=router', '-addext', `subjectAltName=IP:${this.wan.ip}`]
    const { namespace } = this.wan
    namespace.run('openssl', 'req', '-x509', ...key, ...names, '-out', join(this.#files, 'cert.pem'))
    const args = [join(import.meta.dirname, 'programs/https-files.ts'), this.#files, this.wan.ip]
    await this.#run(new Program(process.execPath, args, { prefix: namespace.prefix }), /listening/)
    this.#hasRouter = true
  }

  /** Sets the response of the router for a CID: a provider, or any text. */
  index(cid: string, response: { ID: string; Addrs: string[] } | string): void {
    const text =
      typeof response === 'string' ? response : JSON.stringify({ Providers: [{ Schema: 'peer', ...response }] })
    writeFileSync(join(this.#files, `${cid}.json`), text)
  }

  /** The IPNS record that the router has received for a name; empty if there is none. */
  routedRecord(name: string): Buffer {
    const file = join(this.#files, `${name}.json`)
    return existsSync(file) ? readFileSync(file) : Buffer.alloc(0)
  }

  /** Runs `ipfs key export` on a Kubo. @returns the path of the file */
  async exportKey(kubo: PublicKubo, key: string): Promise<string> {
    const file = join(this.#directory.path, `${kubo.ip}-${key}.key`)
    await this.runKubo(kubo, ['key', 'export', key, '--output', file])
    return file
  }

  /** Runs the `ipfs` program on the machine of a Kubo. */
  async runKubo({ ip, namespace }: PublicKubo, args: readonly string[]): Promise<void> {
    const env = { HOME: this.#directory.path, IPFS_PATH: join(this.#directory.path, `kubo-${ip}`) }
    const { code, stderr } = await runProgram(this.#kuboBin, args, { env, prefix: namespace.prefix })
    if (code !== 0) throw new Error(`ipfs ${args.join(' ')} failed:\n${stderr}`)
  }

  /** Makes the gateway respond to a CID with these bytes. @returns its multiaddr */
  serve(cid: string, bytes: Uint8Array): string {
    writeFileSync(join(this.#files, `${cid}.block`), bytes)
    return `/ip4/${this.wan.ip}/tcp/443/tls/http`
  }

  /** Adds random content to a Kubo, and waits until a DHT server has its provider record. */
  async publish(kubo: PublicKubo): Promise<string> {
    const cid = await addBytes(kubo.rpc, randomBytes(600_000))
    await until(async () => {
      await call(kubo.rpc, `routing/provide?arg=${cid}`).catch(() => {})
      return (await providersOf(this.servers[0] ?? kubo, cid)).includes(kubo.id)
    })
    return cid
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([
      ...this.#peers.map((peer) => peer.dispose()),
      ...this.#programs.map((each) => each.stop('SIGKILL'))
    ])
    await this.wan[Symbol.asyncDispose]()
    this.#directory[Symbol.dispose]()
  }

  get #bootstrap(): string[] {
    return this.servers.map(({ address }) => address)
  }

  async #run(program: Program, ready: RegExp): Promise<void> {
    this.#programs.push(program)
    await program.waitFor(ready)
  }
}

/** Calls the RPC API of an IPFS node. @throws Error with the message of the node, or after 20 seconds */
export async function call(rpc: string, command: string, body?: FormData): Promise<Buffer> {
  const signal = AbortSignal.timeout(20_000)
  try {
    const response = await fetch(`${rpc}/${command}`, { method: 'POST', signal, ...(body && { body }) })
    const bytes = Buffer.from(await response.arrayBuffer())
    if (!response.ok) throw new Error(bytes.toString())
    return bytes
  } catch (cause) {
    throw new Error(`${command}: ${String(cause)}`, { cause })
  }
}

/** Adds and pins a file on one IPFS node, without its cluster peer. @returns its CID */
export async function addBytes(rpc: string, bytes: Uint8Array<ArrayBuffer>): Promise<string> {
  const body = new FormData()
  body.append('file', new Blob([bytes]))
  return (JSON.parse(String(await call(rpc, 'add?cid-version=1&quieter=true', body))) as { Hash: string }).Hash
}

/** ID and addresses of an IPFS node. */
export async function identityOf(rpc: string): Promise<{ ID: string; Addresses: string[] | null }> {
  return JSON.parse(String(await call(rpc, 'id'))) as { ID: string; Addresses: string[] | null }
}

/** IDs of the providers that a Kubo finds in the DHT. */
export async function providersOf({ rpc }: PublicKubo, cid: string): Promise<string[]> {
  const lines = String(await call(rpc, `routing/findprovs?arg=${cid}&num-providers=1`))
    .split('\n')
    .filter(Boolean)
  const events = lines.map((line) => JSON.parse(line) as { Type: number; Responses: { ID: string }[] | null })
  const PROVIDER = 4
  return events.flatMap(({ Type, Responses }) => (Type === PROVIDER ? (Responses ?? []).map(({ ID }) => ID) : []))
}

/** Texts of the health checks that fail, by name. */
export async function failingChecks({ rest }: Peer): Promise<Record<string, string>> {
  const checks = (await (await fetch(`${rest}/health/checks`)).json()) as {
    name: string
    state: string
    text: string
  }[]
  return Object.fromEntries(
    checks.filter(({ state }) => state === 'warning' || state === 'critical').map(({ name, text }) => [name, text])
  )
}
