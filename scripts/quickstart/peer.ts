import { authorizationOf, LOCAL_SOCKET } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import { nodeClient } from '@ipfs-cluster/client/node'
import type { ChildProcess } from 'node:child_process'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createWriteStream, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { BIN_DIRECTORY } from '../lib/project.ts'
import { hasPeer } from './directories.ts'
import type { ConsensusKind } from './options.ts'
import type { Ports } from './ports.ts'

const SERVICE = join(BIN_DIRECTORY, 'ipfs-cluster-service')

/** The administrator that `access init` creates. */
export const ADMIN = 'admin'

/** The settings in service.json that `npm start` reads. */
interface ServiceFile {
  consensus: Partial<Record<ConsensusKind, unknown>>
  api: { restapi: { basic_auth_credentials?: Record<string, string> | null } }
  ipfs_connector: { ipfshttp: { auth_secret?: string } }
}

/** The other peers of a cluster. */
interface OtherPeers {
  /** Peers to connect to. Those that start later connect to this one. */
  readonly others: readonly QuickstartPeer[]
  /** Initial peers of a Raft cluster, without this one. */
  readonly founders: readonly QuickstartPeer[]
  /** True if this peer is added to an existing cluster. */
  readonly isNew: boolean
}

/** A peer run by `npm start`, which listens only on the loopback interface. */
export class QuickstartPeer {
  readonly name: string
  readonly directory: string
  readonly ports: Ports
  readonly #env: NodeJS.ProcessEnv
  #client: ClusterClient | undefined
  #daemon: ChildProcess | undefined

  constructor(name: string, directory: string, ports: Ports) {
    this.name = name
    this.directory = directory
    this.ports = ports
    this.#env = {
      ...withoutClusterSettings(process.env),
      IPFS_CLUSTER_PATH: directory,
      CLUSTER_PEERNAME: name,
      CLUSTER_LISTENMULTIADDRESS: this.#address('cluster swarm'),
      CLUSTER_MDNSINTERVAL: '0s',
      CLUSTER_PEERWATCHINTERVAL: '500ms',
      // `init` sets these, too, but not for the peers of an earlier run.
      CLUSTER_DISABLEREPINNING: 'false',
      CLUSTER_REPAIR_AFTER: '10m',
      CLUSTER_TRASHRETENTION: '24h',
      CLUSTER_PROTECTAPIS: 'true',
      CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: this.#address('REST API'),
      CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS: this.#address('pinning API'),
      CLUSTER_IPFSPROXY_LISTENMULTIADDRESS: this.#address('IPFS proxy'),
      CLUSTER_IPFSPROXY_NODEMULTIADDRESS: this.#address('IPFS RPC'),
      CLUSTER_IPFSHTTP_NODEMULTIADDRESS: this.#address('IPFS RPC'),
      CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '100ms',
      CLUSTER_IPFSNODE_APIMULTIADDRESS: this.#address('IPFS RPC'),
      CLUSTER_IPFSNODE_GATEWAYMULTIADDRESS: this.#address('IPFS gateway'),
      CLUSTER_IPFSNODE_SWARMMULTIADDRESS: this.#address('IPFS swarm'),
      CLUSTER_IPFSNODE_PROFILE: 'loopback'
    }
  }

  /** True if an earlier run has created this peer. */
  get exists(): boolean {
    return hasPeer(this.directory)
  }

  get logFile(): string {
    return join(this.directory, 'daemon.log')
  }

  /** Consensus in its configuration. */
  get consensus(): ConsensusKind {
    return this.#config.consensus.raft === undefined ? 'crdt' : 'raft'
  }

  /** Password of the administrator; undefined if the peer has none. */
  get password(): string | undefined {
    return this.#config.api.restapi.basic_auth_credentials?.[ADMIN]
  }

  /** A client with all permissions. Use it only after the start. */
  get client(): ClusterClient {
    return (this.#client ??= nodeClient({ hosts: [this.socketAddress] }))
  }

  /** Multiaddress of the local socket, at which this account needs no credentials. */
  get socketAddress(): string {
    return `/unix${join(this.directory, LOCAL_SOCKET)}`
  }

  get id(): string {
    return (JSON.parse(readFileSync(join(this.directory, 'identity.json'), 'utf8')) as { id: string }).id
  }

  /** Multiaddress for other peers. */
  get swarmAddress(): string {
    return `${this.#address('cluster swarm')}/p2p/${this.id}`
  }

  get restUrl(): string {
    return `http://127.0.0.1:${this.ports['REST API']}`
  }

  get gatewayUrl(): string {
    return `http://127.0.0.1:${this.ports['IPFS gateway']}`
  }

  /** Undefined before the start. */
  get pid(): number | undefined {
    return this.#daemon?.pid
  }

  /** Creates the configuration and the identity. */
  async init({ secret, consensus }: { secret: string; consensus: ConsensusKind }, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    mkdirSync(this.directory, { recursive: true })
    await this.#configure(['init', '--embedded-ipfs', '--consensus', consensus], { env: { CLUSTER_SECRET: secret } })
  }

  /** Gives all APIs an administrator with a password. */
  async initAccess(password: string): Promise<void> {
    await this.#configure(['access', 'init', '--password-file', '-'], { input: password })
  }

  async #configure(words: string[], { env, input }: { env?: NodeJS.ProcessEnv; input?: string }): Promise<void> {
    // In a separate process group, so that Ctrl-C does not interrupt it between writing two files.
    const init = spawn(SERVICE, words, {
      env: { ...this.#env, ...env },
      stdio: ['pipe', 'ignore', 'pipe'],
      detached: true
    })
    init.stdin.end(input)
    const errors: string[] = []
    init.stderr.setEncoding('utf8').on('data', (text: string) => errors.push(text))
    const [code] = (await once(init, 'close')) as [number | null]
    if (code !== 0) throw new Error(`${this.name} could not be initialized:\n${errors.join('')}`)
  }

  /**
   * Starts the daemon and waits until it is ready.
   *
   * @throws Error with the end of its log if it exits first
   */
  async start({ others, founders, isNew }: OtherPeers, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    const isRaft = this.consensus === 'raft'
    const bootstrap = isRaft && isNew ? ['--bootstrap', addressesOf(founders)] : []
    // In a separate process group, so that Ctrl-C signals only this process, which then stops the daemon. If this
    // process is killed, the daemon stops because its standard input ends.
    const daemon = spawn(SERVICE, ['daemon', '--stop-with-stdin', ...bootstrap], {
      env: {
        ...this.#env,
        CLUSTER_PEERADDRESSES: addressesOf(others),
        ...(isRaft && !isNew && { CLUSTER_RAFT_INITPEERSET: founders.map(({ id }) => id).join(',') })
      },
      stdio: ['pipe', 'ignore', 'pipe'],
      detached: true
    })
    this.#daemon = daemon
    const log = createWriteStream(this.logFile)
    daemon.stderr.pipe(log)
    const tail = await waitForLine(daemon, /\*\* IPFS Cluster is READY \*\*/, signal)
    if (tail !== undefined) throw new Error(whyNotStarted(this.name, tail, this.directory))
  }

  /** Rejects when the daemon exits unexpectedly. */
  async failed(): Promise<never> {
    const daemon = this.#running
    if (daemon.exitCode === null && daemon.signalCode === null) await once(daemon, 'exit')
    throw new Error(
      `${this.name} exited with ${daemon.exitCode ?? daemon.signalCode ?? 'no status'}: see ${this.logFile}`
    )
  }

  /** Bytes that the IPFS node has received from others over Bitswap since its start. */
  async fetchedBytes(signal: AbortSignal): Promise<number> {
    const url = `http://127.0.0.1:${this.ports['IPFS RPC']}/api/v0/bitswap/stat`
    const authorization = authorizationOf(this.#config.ipfs_connector.ipfshttp.auth_secret ?? '') ?? ''
    try {
      const answer = await fetch(url, { method: 'POST', headers: { authorization }, signal })
      return ((await answer.json()) as { DataReceived: number }).DataReceived
    } catch (err) {
      throw new Error(`the IPFS node of ${this.name} does not respond: see ${this.logFile}`, { cause: err })
    }
  }

  /** Stops the daemon. Returns its exit code, or 0 if it was not running. */
  async stop(): Promise<number> {
    const daemon = this.#daemon
    await this.#client?.close()
    if (daemon === undefined || daemon.exitCode !== null || daemon.signalCode !== null) return daemon?.exitCode ?? 0
    const exit = once(daemon, 'exit') as Promise<[number | null]>
    daemon.kill('SIGTERM')
    // The exit code is null if the signal arrived before the daemon had installed its handler.
    return (await exit)[0] ?? 0
  }

  #address(name: keyof Ports): string {
    return `/ip4/127.0.0.1/tcp/${this.ports[name]}`
  }

  get #config(): ServiceFile {
    return JSON.parse(readFileSync(join(this.directory, 'service.json'), 'utf8')) as ServiceFile
  }

  get #running(): ChildProcess {
    if (this.#daemon === undefined) throw new Error(`${this.name} has not been started`)
    return this.#daemon
  }
}

function addressesOf(peers: readonly QuickstartPeer[]): string {
  return peers.map(({ swarmAddress }) => swarmAddress).join(',')
}

/** Removes variables that configure a peer of the user, such as its identity. */
export function withoutClusterSettings(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !name.startsWith('CLUSTER_')))
}

function whyNotStarted(name: string, log: string, directory: string): string {
  const holder = /someone else has the lock.*\n? +It is held by process (\d+)/.exec(log)?.[1]
  if (holder === undefined) return `${name} did not start. End of its log:\n${log}`
  return `${name} from an earlier run is still running in ${directory}. Press Ctrl-C in its terminal, or run:\n  kill ${holder}`
}

/** Waits until the daemon logs a line. @returns the end of the log if it exits first */
async function waitForLine(daemon: ChildProcess, line: RegExp, signal: AbortSignal): Promise<string | undefined> {
  const stderr = daemon.stderr
  if (stderr === null) return ''
  let tail = ''
  return await new Promise((resolve, reject) => {
    const look = (chunk: Buffer): void => {
      tail = (tail + chunk.toString()).slice(-4000)
      if (line.test(tail)) finish(() => resolve(undefined))
    }
    const ended = (): void => finish(() => resolve(tail))
    const aborted = (): void => finish(() => reject(signal.reason as Error))
    const finish = (settle: () => void): void => {
      stderr.off('data', look)
      daemon.off('close', ended)
      signal.removeEventListener('abort', aborted)
      settle()
    }
    stderr.on('data', look)
    daemon.once('close', ended)
    signal.addEventListener('abort', aborted)
  })
}
