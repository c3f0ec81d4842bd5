import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import process from 'node:process'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { IpfsNodeConfig, LimitsConfig, PeerDirectory } from '@ipfs-cluster/config'
import { Channel } from '@ipfs-cluster/ipfs-node/channel'
import type { Handlers, NodeCalls, PeerCalls } from '@ipfs-cluster/ipfs-node/channel'
import { REFUSAL, UNSUPPORTED_FORMAT, WARNING } from '@ipfs-cluster/ipfs-node/refusal'
import { abortable, backoff, isDiskFullMessage } from '@ipfs-cluster/runtime'
import type { AbortOptions, ComponentLogger, Logger, Startable } from '@ipfs-cluster/runtime'
import type { NodeNetwork, RefusedNodes } from '@ipfs-cluster/core'
import { describeHolder, hasVariable, portHolder } from './port-holder.ts'

export interface IpfsNodeProcessInit {
  /** Arguments of Node.js: its options, the program, and the arguments of the program. */
  args: readonly string[]
  env: Readonly<Record<string, string | undefined>>
  /** Who can fetch the content of the node. @default unknown */
  network?: NodeNetwork
  /** The members that get no content from the node. */
  refusedNodes?: RefusedNodes | undefined
  /**
   * Milliseconds until the process is restarted after it ended. The delay grows with each failure.
   *
   * @default { initial: 500, max: 30_000 }
   */
  restartDelay?: { initial: number; max: number }
  /**
   * Milliseconds after which a process that does not stop is killed.
   *
   * @default 10_000
   */
  stopTimeout?: number
  /**
   * Milliseconds in which a failed first start is retried. The process of a peer that was killed a moment ago may still
   * use the addresses and the repo.
   *
   * @default 5_000
   */
  startTimeout?: number
  /** Explains a failed first start that a retry cannot fix, given the last log line; undefined for other failures. */
  explainFailure?(lastLine: string): string | undefined
}

export interface IpfsNodeProcessComponents {
  logger: ComponentLogger
}

const DEFAULT_RESTART_DELAY = { initial: 500, max: 30_000 }
const DEFAULT_STOP_TIMEOUT = 10_000
const DEFAULT_START_TIMEOUT = 5_000

/** Milliseconds after which a running process counts as healthy, which resets the restart delay. */
const HEALTHY_TIME = 60_000

/** Maximum length of a logged line of the process. */
const MAX_LINE_LENGTH = 4096

/**
 * Runs the embedded IPFS node as a child process, so that hashing does not block the event loop of the peer, and
 * restarts it when it ends. The child process stops when its standard input ends, so it never outlives this one.
 */
export class IpfsNodeProcess implements Startable {
  readonly #init: IpfsNodeProcessInit
  readonly #log: Logger
  readonly #stopping = new AbortController()
  readonly #ready = Promise.withResolvers<void>()
  #hasBeenReady = false
  #lastLine = ''
  #child: ChildProcess | undefined
  #channel: Channel<PeerCalls, NodeCalls> | undefined
  #handlers: Handlers<PeerCalls> | undefined
  #supervision: Promise<void> | undefined

  constructor({ logger }: IpfsNodeProcessComponents, init: IpfsNodeProcessInit) {
    this.#init = init
    this.#log = logger.forComponent('ipfs-node')
    // If `start` was aborted, nothing else handles this rejection.
    this.#ready.promise.catch(() => {})
  }

  get network(): NodeNetwork | undefined {
    return this.#init.network
  }

  get refusedNodes(): RefusedNodes | undefined {
    return this.#init.refusedNodes
  }

  /** PID of the child process; undefined if it is not running. */
  get pid(): number | undefined {
    return this.#child?.pid
  }

  /** Starts the process without waiting for it. {@link start} reports a failure. */
  launch(): void {
    this.#supervision ??= this.#supervise()
  }

  /**
   * Resolves once the node is ready. The peer must not start earlier, because another node may listen on the same
   * address.
   *
   * @throws ClusterError `ERR_IPFS_NODE_START` with the last log line of the node; `ERR_DATASTORE_FULL` if that line
   *   reports a full disk
   * @throws ExitError if the node refuses its repository or bucket
   */
  async start(options: AbortOptions = {}): Promise<void> {
    this.launch()
    await abortable(this.#ready.promise, options)
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    const child = this.#child
    child?.stdin?.end()
    const timer = setTimeout(() => {
      this.#log.warn('the embedded IPFS node did not shut down in time: killing it')
      child?.kill('SIGKILL')
    }, this.#init.stopTimeout ?? DEFAULT_STOP_TIMEOUT)
    await this.#supervision
    clearTimeout(timer)
  }

  /** Sets the handlers for the calls of the node, also across its restarts. Without handlers, the calls fail. */
  serve(handlers: Handlers<PeerCalls> | undefined): void {
    this.#handlers = handlers
    if (this.#channel !== undefined) this.#channel.handlers = handlers
  }

  /** Calls the node. @throws Error if the node is not running */
  readonly call: Channel<PeerCalls, NodeCalls>['call'] = async (name, input, options) => {
    if (this.#channel === undefined) throw new Error('the embedded IPFS node is not running')
    return this.#channel.call(name, input, options)
  }

  async #supervise(): Promise<void> {
    const { signal } = this.#stopping
    const startDeadline = performance.now() + (this.#init.startTimeout ?? DEFAULT_START_TIMEOUT)
    let failures = 0
    while (!signal.aborted) {
      const startedAt = performance.now()
      const reason = await this.#run()
      if (signal.aborted) return
      // This is an ExitError, because the node's message includes the next step, which the generic advice of a
      // ClusterError would contradict.
      if (!this.#hasBeenReady && this.#lastLine.startsWith(REFUSAL)) {
        this.#ready.reject(ExitError.during('starting the IPFS node', this.#lastLine.slice(REFUSAL.length)))
        return
      }
      // An unsupported format is permanent. Other refusals can be temporary, as when a disk is mounted again.
      if (this.#lastLine.startsWith(REFUSAL + UNSUPPORTED_FORMAT)) {
        const refusal = this.#lastLine.slice(REFUSAL.length)
        this.#log.error(`the embedded IPFS node stays down until the peer restarts: ${refusal}`)
        return
      }
      const explanation = this.#hasBeenReady ? undefined : this.#init.explainFailure?.(this.#lastLine)
      if (explanation !== undefined) {
        this.#ready.reject(new ClusterError('ERR_IPFS_NODE_START', explanation))
        return
      }
      failures = performance.now() - startedAt > HEALTHY_TIME ? 1 : failures + 1
      const restartDelay = backoff(failures, this.#init.restartDelay ?? DEFAULT_RESTART_DELAY, Math.random())
      if (!this.#hasBeenReady && performance.now() + restartDelay > startDeadline) {
        const code = isDiskFullMessage(this.#lastLine) ? 'ERR_DATASTORE_FULL' : 'ERR_IPFS_NODE_START'
        this.#ready.reject(new ClusterError(code, `the process exited (${reason}): ${this.#lastLine}`))
        return
      }
      this.#log.error(`the embedded IPFS node exited (${reason}); restarting it in ${restartDelay} ms`)
      await delay(restartDelay, undefined, { signal }).catch(() => {})
    }
  }

  /** Runs the child process until it ends. @returns its exit status, or the signal that killed it */
  async #run(): Promise<string> {
    // The node gets its own process group, because Ctrl-C in a terminal must stop only the peer, which stops the node
    // last.
    const child = spawn(process.execPath, this.#init.args, {
      stdio: ['pipe', 'pipe', 'pipe', 'ipc'],
      // Advanced serialization sends blocks as bytes instead of JSON.
      serialization: 'advanced',
      detached: true,
      env: withBlockMalloc(this.#init.env)
    })
    this.#child = child
    child.stdin?.on('error', () => {})
    this.#channel = new Channel(child)
    this.#channel.handlers = this.#handlers
    this.#forEachLine(child.stdout, (line) => this.#onOutput(line))
    this.#forEachLine(child.stderr, (line) => this.#logLine(line.replace(/^\S+Z ipfs-node /, '')))
    try {
      const [code, signal] = (await once(child, 'close')) as [number | null, NodeJS.Signals | null]
      return signal ?? `status ${code}`
    } catch (err) {
      return err instanceof Error ? err.message : String(err)
    } finally {
      this.#child = undefined
      this.#channel = undefined
    }
  }

  #forEachLine(stream: Readable | null, onLine: (line: string) => void): void {
    if (stream === null) return
    createInterface({ input: stream }).on('line', (line) => onLine(line.slice(0, MAX_LINE_LENGTH)))
  }

  #logLine(line: string): void {
    this.#lastLine = line
    // The error that ends the supervision repeats such a refusal, so it is not logged here.
    const finalRefusal = this.#hasBeenReady ? REFUSAL + UNSUPPORTED_FORMAT : REFUSAL
    if (line.startsWith(WARNING)) this.#log.warn(line.slice(WARNING.length))
    else if (!line.startsWith(finalRefusal)) this.#log.info(line)
  }

  /** The node prints its addresses as JSON when it is ready. */
  #onOutput(line: string): void {
    const { id, api } = parseAddresses(line)
    if (id === undefined || api === undefined) {
      this.#logLine(line)
      return
    }
    this.#log.info(`embedded IPFS node ${id} listening at ${api}`)
    this.#hasBeenReady = true
    this.#ready.resolve()
  }
}

function parseAddresses(line: string): { id?: string; api?: string } {
  try {
    return JSON.parse(line) as { id?: string; api?: string }
  } catch {
    return {}
  }
}

/** Describes what a profile of the embedded node exposes, for the output of `init`. */
export function describeProfile(profile: IpfsNodeConfig['profile']): string {
  const exposure = {
    online: 'it joins the public IPFS network, where anyone who knows a CID can fetch pinned content',
    private: 'it connects only to the IPFS nodes of this cluster, and announces nothing',
    loopback: 'it connects only to IPFS nodes on this machine',
    offline: 'it connects to no other node, so it cannot replicate content'
  }
  return `embedded IPFS node with the profile "${profile}": ${exposure[profile]}.`
}

/** The settings of a peer, outside `ipfs_node`, that apply to its node. */
interface NodePlace extends Pick<IpfsNodeProcessInit, 'env'> {
  directory: PeerDirectory
  /** ID of the peer. When it changes, the node gets a new key. */
  owner: PeerId
  limits: LimitsConfig
  /** Credentials that the RPC API requires; empty for none. */
  authSecret: string
}

/** Creates the process for the configuration of a peer. */
export function ipfsNodeProcess(
  config: IpfsNodeConfig,
  { directory, owner, env, limits, authSecret }: NodePlace,
  components: IpfsNodeProcessComponents
): IpfsNodeProcess {
  const repo = resolve(directory.path, config.repo)
  const withoutKey = config.profile === 'online' ? 'public' : 'private'
  const network = existsSync(resolve(repo, 'swarm.key')) ? 'swarm-key' : withoutKey
  const refusedNodes = refusedNodesOf(config, network)
  const flags = {
    '--repo': repo,
    '--owner': owner,
    '--api': config.apiMultiaddress,
    '--gateway': config.gatewayMultiaddress,
    '--swarm': config.swarmMultiaddress.join(','),
    '--profile': config.profile,
    '--announce': config.announceMultiaddress.join(','),
    ...(config.bootstrap.length > 0 && { '--bootstrap': config.bootstrap.join(',') }),
    ...(refusedNodes !== undefined && { '--refuse': refusedNodes }),
    '--routers': config.routers.join(','),
    '--strategy': config.announceStrategy,
    '--storage': String(limits.storage),
    '--gc-watermark': String(config.gcWatermark),
    '--upload-rate': String(config.uploadRate),
    '--download-rate': String(config.downloadRate)
  }
  const args = [
    ...ipfsNodeProgram(),
    ...Object.entries(flags).flat(),
    ...gatewayFlags(config.gateway, network),
    ...s3Flags(config.s3)
  ]
  return new IpfsNodeProcess(components, {
    args,
    // Other accounts can read the arguments of a process, but not its environment. The node hides its arguments, so
    // IPFS_NODE_REPO identifies it.
    env: { ...env, IPFS_NODE_AUTH_SECRET: authSecret, IPFS_NODE_REPO: repo },
    network,
    refusedNodes,
    explainFailure: (lastLine) => addressInUse(lastLine, repo)
  })
}

/** A loopback node serves any Kubo on its machine, so that profile refuses only the nodes that are known to be public. */
function refusedNodesOf(
  { refusePublicNodes, profile }: IpfsNodeConfig,
  network: NodeNetwork
): RefusedNodes | undefined {
  if (!refusePublicNodes || network === 'public') return undefined
  return profile === 'private' || network === 'swarm-key' ? 'unverified' : 'public'
}

function s3Flags({ bucket, prefix, endpoint, region, cacheSize, takeOver }: IpfsNodeConfig['s3']): string[] {
  if (bucket === '') return []
  return [
    `--s3=${bucket}/${prefix}`,
    `--s3-endpoint=${endpoint}`,
    `--s3-region=${region}`,
    `--s3-cache=${cacheSize}`,
    `--s3-take-over=${takeOver}`
  ]
}

function gatewayFlags(gateway: IpfsNodeConfig['gateway'], network: NodeNetwork): string[] {
  const { serve, hosts, subdomainHosts, trustlessOnly, crossOrigin, allowedHosts } = gateway
  return [
    `--serve=${serve}`,
    `--subdomains=${subdomainHosts.join(',')}`,
    ...Object.entries(hosts).map(([host, target]) => `--host=${host}=${target}`),
    ...(trustlessOnly ? ['--trustless-only'] : []),
    ...(crossOrigin || network === 'public' ? [] : ['--same-origin', `--allowed-hosts=${allowedHosts.join(',')}`])
  ]
}

/**
 * Names the process that uses an address of the node, unless it is a previous node with the same repo, which is
 * stopping.
 */
function addressInUse(lastLine: string, repo: string): string | undefined {
  if (!lastLine.includes('address in use')) return undefined
  for (const [address, port] of lastLine.matchAll(/\/\w+\/[^/\s]+\/tcp\/(\d+)/g)) {
    const holder = portHolder(Number(port))
    if (holder !== undefined && !hasVariable(holder.pid, `IPFS_NODE_REPO=${repo}`)) {
      return `cannot listen on ${address}: address in use by ${describeHolder(holder)}`
    }
  }
  return undefined
}

/** Arguments of Node.js that run the embedded node: its bundle beside ours or, in a checkout, its source. */
function ipfsNodeProgram(): string[] {
  // Modules that a bundle loads on demand are in a directory beside the bundle.
  const bundles = ['ipfs-node.mjs', '../ipfs-node.mjs'].map((path) => fileURLToPath(new URL(path, import.meta.url)))
  const bundle = bundles.find((path) => existsSync(path))
  if (bundle !== undefined) return [...process.execArgv, bundle]
  const library = import.meta.resolve('@ipfs-cluster/ipfs-node')
  return [...process.execArgv, fileURLToPath(new URL(`main${library.slice(library.lastIndexOf('.'))}`, library))]
}

/**
 * Lets glibc reuse the memory of blocks, unless the user has chosen a threshold. With the settings of the peer, glibc
 * maps each block separately, which takes a quarter of the CPU time of a download.
 */
function withBlockMalloc(env: IpfsNodeProcessInit['env']): IpfsNodeProcessInit['env'] {
  if (env.MALLOC_MMAP_THRESHOLD_ !== undefined) return env
  return { ...env, MALLOC_MMAP_THRESHOLD_: String(4 << 20), MALLOC_TRIM_THRESHOLD_: String(16 << 20) }
}
