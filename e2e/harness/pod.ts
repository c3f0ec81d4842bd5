import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Machine } from './machines.ts'
import { OUR_BINS } from './peer.ts'
import type { Outcome } from './process.ts'
import { Program, runProgram } from './process.ts'

/** The fields of a container in a Kubernetes manifest that a {@link Pod} supports. */
export interface Container {
  readonly name: string
  readonly args: readonly string[]
  readonly env: readonly {
    readonly name: string
    readonly value?: string
    readonly valueFrom?: { readonly secretKeyRef: { readonly name: string; readonly key: string } }
  }[]
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[]
  readonly startupProbe: HttpProbe
  readonly livenessProbe: HttpProbe
  readonly readinessProbe: HttpProbe
}

export interface HttpProbe {
  readonly httpGet: { readonly path: string; readonly port: string }
}

export interface PodInit {
  /** Also its host name. */
  readonly name: string
  readonly container: Container
  /** Returns the value of a key in a Secret. */
  readonly secret: (name: string, key: string) => string
  readonly machine: Machine
  /** Content of /etc/hosts. */
  readonly hosts: string
  /** Parent directory of its volume. */
  readonly directory: string
}

/** Script that mounts /etc/hosts and the volume, and makes all other files read-only. */
const ENTER = `
mount --bind "$1" /etc/hosts && mount --bind "$2" "$2" && mount -o remount,bind,ro / && hostname "$3" && shift 3 && exec "$@"`

/** Simulates the container of a peer in Kubernetes, in separate namespaces with the files of this machine. */
export class Pod {
  readonly #init: PodInit
  readonly #prefix: readonly string[]
  readonly #env: Record<string, string>
  #daemon: Program | undefined
  #api: number | undefined

  constructor(init: PodInit) {
    const { name, container, secret, machine, directory } = init
    this.#init = init
    const volume = join(directory, name)
    const hosts = join(directory, `${name}.hosts`)
    mkdirSync(volume)
    writeFileSync(hosts, init.hosts)
    const enter = ['unshare', '--mount', '--uts', 'sh', '-c', ENTER, 'sh', hosts, volume, name]
    this.#prefix = [...machine.namespace.prefix, ...enter]
    const given = container.env.map(({ name: variable, value, valueFrom }) => {
      const key = valueFrom?.secretKeyRef
      return [variable, key === undefined ? (value ?? '') : secret(key.name, key.key)]
    })
    this.#env = { IPFS_CLUSTER_PATH: volume, ...Object.fromEntries(given) }
  }

  /** Starts the container like the entrypoint of the image: the first start creates the configuration. */
  async start(): Promise<void> {
    if (this.#daemon === undefined) {
      const { IPFS_CLUSTER_CONSENSUS: consensus = '', IPFS_CLUSTER_EMBEDDED_IPFS: embedded } = this.#env
      const node = embedded === 'true' ? ['--embedded-ipfs'] : []
      const init = await this.#run('ipfs-cluster-service', 'init', '--consensus', consensus, ...node)
      if (init.code !== 0) throw new Error(init.stderr)
      this.#api = await this.#init.machine.namespace.reach(this.#port('api'))
    }
    const { args } = this.#init.container
    this.#daemon = new Program(join(OUR_BINS, 'ipfs-cluster-service'), args, { env: this.#env, prefix: this.#prefix })
  }

  /** Kills the container. */
  async kill(): Promise<void> {
    await this.#daemon?.stop('SIGKILL')
  }

  /** True if a probe succeeds, by the rules of the kubelet. */
  async passes(probe: 'startupProbe' | 'livenessProbe' | 'readinessProbe'): Promise<boolean> {
    const { path, port } = this.#init.container[probe].httpGet
    if (port !== 'api') throw new Error(`probes of port ${port} are not supported`)
    const answer = await fetch(`http://127.0.0.1:${this.#api}${path}`).catch(() => undefined)
    return answer !== undefined && answer.status >= 200 && answer.status < 400
  }

  async ctl(...args: string[]): Promise<Outcome> {
    return await this.#run('ipfs-cluster-ctl', '--force-http', ...args)
  }

  get log(): string {
    return this.#daemon?.stderr ?? ''
  }

  #port(name: string): number {
    const port = this.#init.container.ports.find((each) => each.name === name)
    if (port === undefined) throw new Error(`the container has no port ${name}`)
    return port.containerPort
  }

  async #run(program: string, ...args: string[]): Promise<Outcome> {
    return await runProgram(join(OUR_BINS, program), args, { env: this.#env, prefix: this.#prefix })
  }
}
