import { randomBytes } from 'node:crypto'
import { chmodSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { CONTAINERS_CONF } from '../../scripts/lib/test-images.ts'
import { temporaryDirectory } from './directory.ts'
import { Namespace } from './namespace.ts'
import type { Outcome, RunOptions } from './process.ts'
import { Program, runProgram } from './process.ts'

/** Milliseconds in which a peer must become ready. */
const READY_TIMEOUT = 120_000

/** Containers in an isolated network. Disposing removes them. */
export class Containers implements AsyncDisposable {
  readonly #namespace: Namespace
  readonly #directory = temporaryDirectory()
  readonly #names: string[] = []

  private constructor(namespace: Namespace) {
    this.#namespace = namespace
  }

  static async open(): Promise<Containers> {
    return new Containers(await Namespace.open())
  }

  /** Runs a container until it exits. */
  async run(options: readonly string[], image: string, ...command: string[]): Promise<Outcome> {
    return this.exec('podman', ['run', '--rm', ...options, image, ...command])
  }

  /** Starts a container. */
  async start(options: readonly string[], image: string, ...command: string[]): Promise<Container> {
    const name = `ipfs-cluster-test-${randomBytes(4).toString('hex')}`
    this.#names.push(name)
    await this.check('podman', ['run', '--detach', `--name=${name}`, ...options, image, ...command])
    return new Container(this, name)
  }

  /** Creates a directory to mount into a container, writable for every user by default. */
  makeDirectory(name: string, mode = 0o777): string {
    const path = join(this.#directory.path, name)
    mkdirSync(path)
    chmodSync(path, mode)
    return path
  }

  /** Runs a program in the network of the containers until it exits. */
  async exec(program: string, args: readonly string[], options: RunOptions = {}): Promise<Outcome> {
    return runProgram(program, args, this.#inNamespace(options))
  }

  /** Starts a program in the network of the containers. */
  spawn(program: string, args: readonly string[]): Program {
    return new Program(program, args, this.#inNamespace({}))
  }

  /**
   * Like {@link exec}, for programs that must succeed. Returns their standard output.
   *
   * @throws Error with the standard error of the program
   */
  async check(program: string, args: readonly string[], options?: RunOptions): Promise<string> {
    const { code, stdout, stderr } = await this.exec(program, args, options)
    if (code !== 0) throw new Error(`${program} ${args.join(' ')} exited with ${code}: ${stderr}`)
    return stdout
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#names.length > 0) await this.exec('podman', ['rm', '--force', '--volumes', '--time=0', ...this.#names])
    await this.#namespace[Symbol.asyncDispose]()
    this.#directory[Symbol.dispose]()
  }

  #inNamespace(options: RunOptions): RunOptions {
    return { ...options, env: { CONTAINERS_CONF, ...options.env }, prefix: this.#namespace.prefix }
  }
}

/** A container started by {@link Containers.start}. */
export class Container {
  readonly #containers: Containers
  readonly #name: string

  constructor(containers: Containers, name: string) {
    this.#containers = containers
    this.#name = name
  }

  /** Runs a program in the container. Returns its standard output. */
  async exec(...command: string[]): Promise<string> {
    return this.#containers.check('podman', ['exec', this.#name, ...command])
  }

  /** Output of the container, standard output first. */
  async log(): Promise<string> {
    const { stdout, stderr } = await this.#containers.exec('podman', ['logs', this.#name])
    return `${stdout}${stderr}`
  }

  /** Waits until the peer in the container has become ready this many times, counting restarts of the container. */
  async ready(times = 1): Promise<void> {
    const log = this.#containers.spawn('podman', ['logs', '--follow', this.#name])
    try {
      await log.waitFor(new RegExp(`(IPFS Cluster is READY[^]*){${times}}`), READY_TIMEOUT)
    } finally {
      await log.stop()
    }
  }

  /** Stops or kills the container. Returns its exit code and the time that it took. */
  async stop(signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<{ code: number; seconds: number }> {
    const start = performance.now()
    const command = signal === 'SIGTERM' ? ['stop', '--time=10'] : ['kill']
    await this.#containers.check('podman', [...command, this.#name])
    const seconds = (performance.now() - start) / 1000
    const code = await this.#containers.check('podman', ['wait', this.#name])
    return { code: Number(code), seconds }
  }

  /** Starts the stopped container again. */
  async restart(): Promise<void> {
    await this.#containers.check('podman', ['start', this.#name])
  }
}
