import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Namespace } from './namespace.ts'
import { freePorts } from './ports.ts'
import type { Outcome, RunOptions } from './process.ts'
import { Program, runProgram } from './process.ts'
import { killAllIn } from './processes.ts'
import { SAFEGUARDS } from './safeguards.ts'

/** Directory with the programs of this repository. The benchmarks set the variable to measure another commit. */
export const OUR_BINS: string = process.env.IPFS_CLUSTER_TEST_BINS ?? join(import.meta.dirname, '../../dist/bin')

/** Milliseconds in which a peer must start. It takes two seconds on an idle machine. */
const START_TIMEOUT = 180_000

/** Replaces the deadlines of a few seconds that a process on a busy machine can miss. Tests of a deadline set it again. */
const LONG_DEADLINES = {
  CLUSTER_RESTAPI_READHEADERTIMEOUT: '4m0s',
  CLUSTER_PINSVCAPI_READHEADERTIMEOUT: '4m0s',
  CLUSTER_IPFSPROXY_READHEADERTIMEOUT: '4m0s'
}

/** Most tests send their requests to the ports. The guides run with the default. The Go release ignores this. */
const OPEN_APIS = { CLUSTER_PROTECTAPIS: 'false' }

/** Options of a {@link Peer}. */
export interface PeerOptions {
  /** Home directory of the peer. */
  directory: string
  /** Directory of the programs. Default: those of this repository. */
  bins?: string
  /** Port of the RPC API of the IPFS node. Default: an embedded node. */
  ipfsPort?: number
  env?: Record<string, string>
  /** Network namespace of the peer. Default: that of the tests. */
  namespace?: Namespace
  /** Listen address for other peers. Default: 127.0.0.1. */
  host?: string
  /** True if the APIs require credentials as `init` decides. Default: they are open, except in production. */
  hasDefaultAccess?: boolean
  /** True if repair, the trash and the audit are as `init` decides. Default: {@link SAFEGUARDS}. */
  hasDefaultSafeguards?: boolean
  /** Additional arguments for `init`. */
  init?: readonly string[]
}

/** Ports of the peer for the tests, forwarded if it has its own network namespace. */
interface ForwardedPorts {
  rest: number
  gateway: number
  ipfsRpc: number
  ipfsProxy: number
}

/** A peer as a separate process, controlled by its commands and APIs. */
export class Peer {
  readonly directory: string
  readonly env: Record<string, string>
  readonly restPort: number
  readonly gatewayPort: number
  /** Directory of the programs. Change it to run another release from the next start on. */
  bins: string
  /** Command prefix for its programs, such as `strace -D`. It must keep the process ID of the program. */
  wrapper: readonly string[] = []
  readonly #namespace: Namespace | undefined
  readonly #forwarded: ForwardedPorts
  #daemon: Program | undefined

  private constructor(
    options: PeerOptions,
    env: Record<string, string>,
    ports: Pick<ForwardedPorts, 'rest' | 'gateway'>,
    forwarded: ForwardedPorts
  ) {
    this.directory = options.directory
    this.bins = options.bins ?? OUR_BINS
    this.env = env
    this.restPort = ports.rest
    this.gatewayPort = ports.gateway
    this.#namespace = options.namespace
    this.#forwarded = forwarded
  }

  /** Creates the configuration of a peer with free ports. */
  static async init(options: PeerOptions): Promise<Peer> {
    const { namespace } = options
    const ports = namespace?.ports(7) ?? (await freePorts(7))
    const [swarm = 0, rest = 0, proxy = 0, pinsvc = 0, rpc = 0, gateway = 0, ipfsSwarm = 0] = ports
    const tcp = (port: number, host = '127.0.0.1'): string => `/ip4/${host}/tcp/${port}`
    const ipfsPort = options.ipfsPort ?? rpc
    const ipfs = tcp(ipfsPort)
    const env = {
      HOME: options.directory,
      IPFS_CLUSTER_PATH: join(options.directory, 'peer'),
      CLUSTER_PEERNAME: 'peer0',
      CLUSTER_LISTENMULTIADDRESS: tcp(swarm, options.host),
      CLUSTER_MDNSINTERVAL: '0s',
      ...LONG_DEADLINES,
      // On loopback, a dial to a stopped peer fails at once. Between hosts, tests of partitions would wait for it.
      ...(options.host === undefined && { CLUSTER_DIALPEERTIMEOUT: '20s' }),
      CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: tcp(rest),
      CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS: tcp(pinsvc),
      CLUSTER_IPFSPROXY_LISTENMULTIADDRESS: tcp(proxy),
      CLUSTER_IPFSPROXY_NODEMULTIADDRESS: ipfs,
      CLUSTER_IPFSHTTP_NODEMULTIADDRESS: ipfs,
      ...((options.bins ?? OUR_BINS) === OUR_BINS && !options.hasDefaultSafeguards && SAFEGUARDS),
      ...(!options.hasDefaultAccess && OPEN_APIS),
      ...(options.ipfsPort === undefined && {
        // Free space does not depend on the machine.
        CLUSTER_LIMITS_STORAGE: '10GB',
        CLUSTER_IPFSNODE_APIMULTIADDRESS: tcp(rpc),
        CLUSTER_IPFSNODE_GATEWAYMULTIADDRESS: tcp(gateway),
        CLUSTER_IPFSNODE_SWARMMULTIADDRESS: tcp(ipfsSwarm, options.host),
        // Networks of the tests are isolated, so `online` does not reach the public network.
        CLUSTER_IPFSNODE_PROFILE: options.host === undefined ? 'loopback' : 'online'
      }),
      ...options.env
    }
    const forwarded = {
      rest: (await namespace?.reach(rest)) ?? rest,
      gateway: (await namespace?.reach(gateway)) ?? gateway,
      ipfsRpc: (await namespace?.reach(ipfsPort)) ?? ipfsPort,
      ipfsProxy: (await namespace?.reach(proxy)) ?? proxy
    }
    const peer = new Peer(options, env, { rest, gateway }, forwarded)
    const embedded = options.ipfsPort === undefined ? ['--embedded-ipfs'] : []
    const init = await peer.service(['init', ...embedded, ...(options.init ?? [])])
    if (init.code !== 0) throw new Error(`init failed:\n${init.stdout}${init.stderr}`)
    return peer
  }

  get daemon(): Program {
    if (this.#daemon === undefined) throw new Error('the peer has not been started')
    return this.#daemon
  }

  get running(): boolean {
    return this.#daemon?.running ?? false
  }

  get rest(): string {
    return `http://127.0.0.1:${this.#forwarded.rest}`
  }

  get gateway(): string {
    return `http://127.0.0.1:${this.#forwarded.gateway}`
  }

  /** Where the commands of its IPFS node are. */
  get ipfsRpc(): string {
    return `http://127.0.0.1:${this.#forwarded.ipfsRpc}/api/v0`
  }

  /** Sends a command to its IPFS node, with the credentials that `init --production` has generated, if any. */
  async callNode(
    command: string,
    { signal, body }: { signal?: AbortSignal | undefined; body?: FormData } = {}
  ): Promise<Response> {
    const config = readFileSync(join(this.directory, 'peer', 'service.json'), 'utf8')
    const secret = /"auth_secret": *"bearer:(\w+)"/.exec(config)?.[1]
    const headers = secret === undefined ? {} : { authorization: `Bearer ${secret}` }
    return await fetch(`${this.ipfsRpc}/${command}`, {
      method: 'POST',
      headers,
      ...(signal && { signal }),
      ...(body && { body })
    })
  }

  /** URL of the IPFS proxy of the peer. */
  get ipfsProxy(): string {
    return `http://127.0.0.1:${this.#forwarded.ipfsProxy}/api/v0`
  }

  /** Multiaddress for other peers. */
  get swarmAddress(): string {
    return `${this.env.CLUSTER_LISTENMULTIADDRESS ?? ''}/p2p/${this.id}`
  }

  /** Peer ID. */
  get id(): string {
    const text = readFileSync(join(this.directory, 'peer', 'identity.json'), 'utf8')
    return (JSON.parse(text) as { id: string }).id
  }

  /** Addresses in its peerstore file. */
  get peerstore(): string[] {
    const path = join(this.directory, 'peer', 'peerstore')
    return existsSync(path) ? readFileSync(path, 'utf8').trim().split('\n') : []
  }

  /** Starts the daemon and waits until it is ready, or only until the REST API listens. */
  async start(until: 'ready' | 'rest' = 'ready', args: readonly string[] = []): Promise<void> {
    this.#daemon = new Program(join(this.bins, 'ipfs-cluster-service'), ['daemon', ...args], this.#runOptions())
    await this.#daemon.waitFor(until === 'ready' ? /IPFS Cluster is READY/ : /RESTAPI \(HTTP.*\): /, START_TIMEOUT)
  }

  async stop(): Promise<number | string> {
    return await this.daemon.stop('SIGTERM')
  }

  /** Kills the daemon, like a power failure. */
  async kill(): Promise<void> {
    await this.daemon.stop('SIGKILL')
  }

  /** Kills the daemon and the embedded IPFS node. */
  async killWithNode(): Promise<void> {
    await killAllIn(this.directory)
    await this.daemon.exited
  }

  /** Kills the daemon if it is running. */
  async dispose(): Promise<void> {
    await this.#daemon?.stop('SIGKILL')
  }

  async ctl(...args: string[]): Promise<Outcome> {
    return await this.ctlOf(this.bins, ...args)
  }

  /** Runs the `ipfs-cluster-ctl` of another release on this peer. */
  async ctlOf(bins: string, ...args: string[]): Promise<Outcome> {
    return await this.ctlWithInput('', args, bins)
  }

  async ctlWithInput(stdin: string, args: readonly string[], bins = this.bins): Promise<Outcome> {
    const host = ['--host', `/ip4/127.0.0.1/tcp/${this.restPort}`]
    return await runProgram(join(bins, 'ipfs-cluster-ctl'), [...host, ...args], { ...this.#runOptions(), stdin })
  }

  async service(args: readonly string[], stdin?: string): Promise<Outcome> {
    return await runProgram(join(this.bins, 'ipfs-cluster-service'), args, {
      ...this.#runOptions(),
      ...(stdin !== undefined && { stdin })
    })
  }

  /** Command prefix that runs a program in the network namespace of this peer. */
  get prefix(): readonly string[] {
    return this.#namespace?.prefix ?? []
  }

  #runOptions(): RunOptions {
    return { env: this.env, prefix: [...this.prefix, ...this.wrapper] }
  }
}

/**
 * Runs `ipfs-cluster-ctl` on a peer, and returns its trimmed output. For the raw outcome, use {@link Peer.ctl}.
 *
 * @param command - a line, which is split at spaces, or the words, which may contain spaces
 * @throws Error if the command fails
 */
export async function ctl(peer: Peer, command: string | readonly string[]): Promise<string> {
  const words = typeof command === 'string' ? command.split(/ +/) : command
  const { code, stdout, stderr } = await peer.ctl(...words)
  if (code !== 0) throw new Error(`${words.join(' ')}: ${stdout}${stderr}`)
  return stdout.trim()
}

/** Runs {@link ctl} with `--enc=json`, and parses the indented values that it prints one after the other. */
export async function printed<T>(peer: Peer, command: string): Promise<T[]> {
  const text = await ctl(peer, `--enc=json ${command}`)
  return text.split(/(?<=^[}\]])\n/m).flatMap((each) => (each === '' ? [] : (JSON.parse(each) as T | T[])))
}
