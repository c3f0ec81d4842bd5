import { Time } from '@ipfs-cluster/api'
import type { AddParams, PinOptions } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { Random } from '../../packages/simulator/src/platform/random.ts'
import type { History, KeptContent, Promises, Workload } from './history.ts'
import type { Host } from './testbed.ts'

const CLIENTS = 2

/** Files begin with some of these chunks, so that a wrong collection of one file damages another. */
const SHARED_CHUNKS = { count: 12, size: 256 * 1024 }

/** Minimum and maximum numbers of replicas. */
const FACTORS = [
  [1, 1],
  [1, 2],
  [2, 2],
  [2, 2],
  [2, 3]
] as const

const LIFETIME_SECONDS = 20

/** Relative frequencies. */
const OPERATIONS = {
  add: 6,
  'add-local': 1,
  'add-erasure': 1,
  'add-expiring': 1,
  'add-again': 1,
  remove: 3,
  'set-replicas': 3,
  replace: 1
}

type Operation = keyof typeof OPERATIONS

type Factors = Pick<PinOptions, 'replicationFactorMin' | 'replicationFactorMax'>

interface File {
  /** Determines the bytes. */
  readonly name: string
  readonly cid: CID
  readonly kind: Operation
  /** `unknown` after a request whose effect is open. Clients then leave the file alone. */
  state: 'live' | 'removed' | 'unknown'
  /** The lowest minimum that a request has set. With CRDT, any of them can win. */
  minReplicas: number
  /** True if it was pinned a second time. With CRDT, that can outlive a removal on another peer. */
  isRepinned: boolean
}

/** Clients that add, change, replace and remove files through the REST API. */
export class Files implements Workload {
  readonly operations: readonly Operation[]
  readonly #history: History
  readonly #files: File[] = []
  /** The files with a pending request, which other clients leave alone. */
  readonly #busy = new Set<File>()
  readonly #sharedChunks: readonly Uint8Array[]

  constructor(history: History) {
    this.#history = history
    const all = Object.keys(OPERATIONS) as Operation[]
    this.operations = all.filter((name) => name !== 'add-erasure' || history.testbed.hosts.length > 1)
    const random = history.random('shared chunks')
    this.#sharedChunks = Array.from({ length: SHARED_CHUNKS.count }, () =>
      random.fill(Buffer.alloc(SHARED_CHUNKS.size))
    )
  }

  async run(): Promise<void> {
    await Promise.all(Array.from({ length: CLIENTS }, (_, client) => this.#runClient(`client${client}`)))
  }

  async promises(): Promise<Promises> {
    const { consensus, hosts } = this.#history.testbed
    const mayConflict = consensus === 'crdt' && hosts.length > 1
    return {
      kept: this.#files.filter(({ state }) => state !== 'removed').map((file) => this.#promiseOf(file)),
      freed: this.#files
        .filter(({ state, isRepinned }) => state === 'removed' && !(isRepinned && mayConflict))
        .map(({ cid, name }) => ({ cid, label: name }))
    }
  }

  async #runClient(client: string): Promise<void> {
    const history = this.#history
    const random = history.random(client)
    const weighted = this.operations.flatMap((name) => Array<Operation>(OPERATIONS[name]).fill(name))
    for (let count = 0; !history.isOver; count++) {
      // The faults wait for these. The other rounds add the files that they need.
      const untried = count % 2 === 0 ? this.operations.filter((name) => !history.hasSucceeded(name)) : []
      const operation = random.pick(untried.length > 0 ? untried : weighted)
      await this.#perform(operation, `${client}-${operation}${count}`, random)
      await history.pause(random.uniform(300, 1500))
    }
  }

  async #perform(operation: Operation, newName: string, random: Random): Promise<void> {
    const host = this.#history.pickHost(random)
    const factors = this.#pickFactors(random)
    const isReplicated = ({ state, kind }: File): boolean => state === 'live' && kind !== 'add-erasure'
    switch (operation) {
      case 'add-again':
        return this.#withFile(
          random,
          ({ state, kind }) => state === 'removed' && kind === 'add',
          (file) => this.#addAgain(file, host, factors)
        )
      case 'remove':
        return this.#withFile(
          random,
          ({ state }) => state === 'live',
          (file) => this.#remove(file, host)
        )
      case 'set-replicas':
        return this.#withFile(random, isReplicated, (file) => this.#setReplicas(file, host, factors))
      case 'replace':
        return this.#withFile(random, isReplicated, (old) =>
          this.#withFile(random, isReplicated, (successor) => this.#replace(old, successor, host))
        )
      case 'add':
      case 'add-local':
      case 'add-erasure':
      case 'add-expiring':
        return this.#add(operation, newName, host, factors)
    }
  }

  /** Runs a change of a random file, if there is one that fits. */
  async #withFile(random: Random, fits: (file: File) => boolean, change: (file: File) => Promise<void>): Promise<void> {
    const candidates = this.#files.filter((file) => fits(file) && !this.#busy.has(file))
    if (candidates.length === 0) return
    const file = random.pick(candidates)
    this.#busy.add(file)
    await change(file)
    this.#busy.delete(file)
  }

  async #add(kind: Operation, name: string, host: Host, factors: Factors): Promise<void> {
    const params: Partial<Record<Operation, Partial<AddParams>>> = {
      add: factors,
      'add-local': { ...factors, local: true },
      'add-erasure': { redundancy: { data: 2, parity: 1 } },
      'add-expiring': { ...factors, expireAt: new Time(Math.ceil(Date.now() / 1000) + LIFETIME_SECONDS) }
    }
    const cid = await this.#upload(kind, name, host, params[kind] ?? {})
    if (cid === undefined) return
    const state = kind === 'add-expiring' ? 'removed' : 'live'
    const minReplicas = factors.replicationFactorMin
    this.#files.push({ name, cid, kind, state, minReplicas, isRepinned: false })
  }

  async #addAgain(file: File, host: Host, factors: Factors): Promise<void> {
    const cid = await this.#upload('add-again', file.name, host, factors)
    file.state = cid === undefined ? 'unknown' : 'live'
    file.minReplicas = Math.min(file.minReplicas, factors.replicationFactorMin)
    file.isRepinned = true
  }

  async #remove(file: File, host: Host): Promise<void> {
    const response = await this.#history.attempt({ name: 'remove', host, subject: file.name }, (options) =>
      host.client.unpin(file.cid, options)
    )
    file.state = response === undefined ? 'unknown' : 'removed'
  }

  async #setReplicas(file: File, host: Host, factors: Factors): Promise<void> {
    file.minReplicas = Math.min(file.minReplicas, factors.replicationFactorMin)
    const subject = `${file.name} ${JSON.stringify(factors)}`
    await this.#history.attempt({ name: 'set-replicas', host, subject }, (options) =>
      host.client.pinSet(file.cid, factors, options)
    )
  }

  /** The successor inherits the options. The old pin stays if the successor is removed before it has its replicas. */
  async #replace(old: File, successor: File, host: Host): Promise<void> {
    old.state = 'unknown'
    successor.minReplicas = Math.min(successor.minReplicas, old.minReplicas)
    successor.isRepinned = true
    await this.#history.attempt({ name: 'replace', host, subject: `${old.name} by ${successor.name}` }, (options) =>
      host.client.pin(successor.cid, { pinUpdate: old.cid }, { ...options, unpin: true })
    )
  }

  /** @returns the CID, or undefined if the upload was not acknowledged */
  async #upload(operation: Operation, name: string, host: Host, params: Partial<AddParams>): Promise<CID | undefined> {
    const file = { type: 'file', name, content: [this.#bytesOf(name)] } as const
    const subject = `${name} ${JSON.stringify(params)}`
    const response = await this.#history.attempt({ name: operation, host, subject }, (options) =>
      Array.fromAsync(host.client.add([file], { ...params, name }, options))
    )
    const cid = response?.result.findLast((output) => output.name === name)?.cid ?? undefined
    if (cid !== undefined) this.#history.record({ file: name, cid: cid.toString() })
    return cid
  }

  #pickFactors(random: Random): Factors {
    const [min, max] = this.#history.testbed.hosts.length === 1 ? [1, 1] : random.pick(FACTORS)
    return { replicationFactorMin: min, replicationFactorMax: max }
  }

  #bytesOf(name: string): Buffer {
    const random = this.#history.random(name)
    const shared = Array.from({ length: random.pick([0, 0, 1, 2, 5]) }, () => random.pick(this.#sharedChunks))
    // A smaller file would get replicas instead of shards.
    const size = name.includes('add-erasure') ? 600_000 : random.pick([100, 40_000, 600_000])
    return Buffer.concat([...shared, random.fill(Buffer.alloc(size))])
  }

  #promiseOf({ cid, name, state, minReplicas }: File): KeptContent {
    return {
      cid,
      label: name,
      isCertain: state === 'live',
      minReplicas,
      matches: async ({ client }) => {
        const chunks = await Array.fromAsync(client.content(cid.toString(), { signal: AbortSignal.timeout(60_000) }))
        return this.#bytesOf(name).equals(Buffer.concat(chunks))
      }
    }
  }
}
