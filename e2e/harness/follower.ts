import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Namespace } from './namespace.ts'
import { OUR_BINS } from './peer.ts'
import type { Outcome } from './process.ts'
import { Program, runProgram } from './process.ts'

/** Options of a {@link Follower}. */
export interface FollowerOptions {
  /** Home directory, with the directories of the followed clusters. */
  directory: string
  /** Directory of the programs. Default: those of this repository. */
  bins?: string
  /** Port of the RPC API of the IPFS node. Default: the follower looks for a node. */
  ipfsPort?: number
  namespace?: Namespace
  env?: Record<string, string>
}

/** Name of the followed cluster. */
const CLUSTER = 'friends'

/** A peer run by `ipfs-cluster-follow`, controlled by its commands. */
export class Follower {
  readonly home: string
  bins: string
  readonly env: Record<string, string>
  readonly #namespace: Namespace | undefined
  /** The local port for each port of the namespace. */
  readonly #reached = new Map<number, number>()
  #program: Program | undefined

  constructor({ directory, bins = OUR_BINS, ipfsPort, namespace, env }: FollowerOptions) {
    this.home = join(directory, CLUSTER)
    this.bins = bins
    this.#namespace = namespace
    this.env = {
      HOME: directory,
      IPFS_CLUSTER_PATH: directory,
      CLUSTER_MDNSINTERVAL: '0s',
      CLUSTER_MONITORPINGINTERVAL: '3s',
      ...(ipfsPort !== undefined && { CLUSTER_IPFSHTTP_NODEMULTIADDRESS: `/ip4/127.0.0.1/tcp/${ipfsPort}` }),
      ...env
    }
  }

  get program(): Program {
    if (this.#program === undefined) throw new Error('the follower has not been started')
    return this.#program
  }

  get id(): string {
    return (JSON.parse(readFileSync(join(this.home, 'identity.json'), 'utf8')) as { id: string }).id
  }

  /** Runs a command for the cluster until it exits. */
  async command(...words: string[]): Promise<Outcome> {
    return await runProgram(join(this.bins, 'ipfs-cluster-follow'), [CLUSTER, ...words], this.#runOptions())
  }

  /** Starts the peer and waits until it is ready. */
  async run(...words: string[]): Promise<void> {
    this.#program = new Program(join(this.bins, 'ipfs-cluster-follow'), [CLUSTER, 'run', ...words], this.#runOptions())
    await this.#program.waitFor(/IPFS Cluster is READY/, 60_000)
  }

  async ctl(...words: string[]): Promise<Outcome> {
    const args = ['--host', `/unix${this.home}/api-socket`, ...words]
    return await runProgram(join(OUR_BINS, 'ipfs-cluster-ctl'), args)
  }

  /** Runs a command line as its user would, without the environment of the follower. */
  async shell(line: string): Promise<Outcome> {
    const env = { HOME: this.env.HOME ?? '', PATH: `${this.bins}:${process.env.PATH}` }
    return await runProgram('sh', ['-c', line], { ...this.#runOptions(), env })
  }

  /** Calls its embedded IPFS node. */
  async callNode(command: string, body?: FormData): Promise<Response> {
    const port = Number(/\/tcp\/(\d+)/.exec(readFileSync(join(this.home, 'ipfs', 'api'), 'utf8'))?.[1])
    const reached = this.#reached.get(port) ?? (await this.#namespace?.reach(port)) ?? port
    this.#reached.set(port, reached)
    const secret = /"auth_secret": *"bearer:(\w+)"/.exec(readFileSync(join(this.home, 'service.json'), 'utf8'))?.[1]
    const headers = { authorization: `Bearer ${secret}` }
    return await fetch(`http://127.0.0.1:${reached}/api/v0/${command}`, {
      method: 'POST',
      headers,
      ...(body && { body })
    })
  }

  /** Pinned CIDs in the output of `list`. */
  async pinned(): Promise<string[]> {
    const { stdout } = await this.command('list')
    return [...stdout.matchAll(/^pinned +(\S+)/gm)].map(([, cid = '']) => cid).sort()
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | string> {
    return await this.program.stop(signal)
  }

  async dispose(): Promise<void> {
    await this.#program?.stop('SIGKILL')
  }

  #runOptions(): { env: Record<string, string>; prefix?: readonly string[] } {
    return { env: this.env, ...(this.#namespace && { prefix: this.#namespace.prefix }) }
  }
}
