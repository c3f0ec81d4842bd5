import { cidToText, ClusterError, PinTypeBits } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { OWN_PREFIX } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { backoff, BurstLog, messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pinKey } from '../state/codec/index.ts'
import { isNodeUnreachable } from '../ipfs/index.ts'
import type { IpfsConnector } from '../ipfs/interface.ts'
import { isRemotePin } from '../tracker/index.ts'
import { withPause } from '../content/shards/index.ts'
import type { ReadOptions } from '../content/shards/index.ts'
import { isCodedShard } from '../state/index.ts'
import type { PinState } from '../state/interface.ts'
import { PAGE_SIZE } from '../content/verify/defaults.ts'
import type { LocalReplicas } from '../content/verify/local-replicas.ts'

const DAY = 24 * 60 * 60_000
const DEFAULT_INTERVAL = 30 * DAY

/** Share of the time that is spent on reading. Verifying 1 TiB takes about two days. */
const READ_SHARE = 0.05

/** Milliseconds between two checks for known damage and a due round. They follow the interval within these limits. */
const CHECK_INTERVAL = { min: 1000, max: 10 * 60_000 }

/** Milliseconds between two writes of the progress. */
const SAVE_INTERVAL = 10_000

/** Agent of the embedded IPFS node, which verifies its blocks itself. Damaged pins are then pinned again. */
const SELF_SCRUBBING = 'ipfs-cluster-node/'

const STORED_TYPES = PinTypeBits.pin | PinTypeBits['shard-pin'] | PinTypeBits['clusterdag-pin']

const PROGRESS_KEY = `${OWN_PREFIX}/scrub`

interface ScrubProgress {
  /** Milliseconds since the Unix epoch. */
  startedAt: number
  /** The first round skips replicated pins, so that a peer that replaces a Go peer does not read all its content. */
  isFirst: boolean
  /** Key of the latest pin; absent when the round is complete. */
  after?: string | undefined
}

export interface ScrubComponents {
  log: Logger
  peerId: PeerId
  state: Pick<PinState, 'list'>
  ipfs: Pick<IpfsConnector, 'agentVersion'>
  replicas: Pick<LocalReplicas, 'verify' | 'damaged'>
  /** Stores the progress. If absent, a restart starts the scrub again. */
  datastore?: Pick<Datastore, 'get' | 'put'> | undefined
}

export interface ScrubInit {
  /**
   * Milliseconds from the start of a round to the start of the next; 0 disables them.
   *
   * @default 30 days
   */
  interval?: number | undefined
}

/** Verifies the pins of this peer slowly in the background, and repairs damage that this or any other check has found. */
export class Scrub implements Startable {
  readonly #components: ScrubComponents
  readonly #interval: number
  readonly #checkInterval: number
  readonly #tasks: RepeatingTask[]
  readonly #burst: BurstLog
  /** Repairs of damaged pins, by their keys. */
  readonly #retries = new Map<string, { attempts: number; dueAt: number }>()
  #progress: ScrubProgress | undefined
  #savedAt = 0

  constructor(components: ScrubComponents, { interval = DEFAULT_INTERVAL }: ScrubInit = {}) {
    this.#components = components
    this.#interval = interval
    this.#checkInterval = Math.max(CHECK_INTERVAL.min, Math.min(CHECK_INTERVAL.max, interval || Infinity))
    this.#burst = new BurstLog({ log: components.log })
    const task = {
      interval: this.#checkInterval,
      delay: this.#checkInterval,
      onError: (err: unknown) => components.log.warn(`could not verify pins, retrying later: ${messageOf(err)}`)
    }
    // Separate tasks, since a round can take days.
    this.#tasks = [
      new RepeatingTask({ name: 'block-repair', ...task, run: (signal) => this.repair({ signal }) }),
      new RepeatingTask({ name: 'scrub', ...task, run: (signal) => this.run({ signal }) })
    ]
  }

  start(): void {
    for (const task of this.#tasks) task.start()
  }

  async stop(): Promise<void> {
    await Promise.all(this.#tasks.map((task) => task.stop()))
    this.#burst.flush()
  }

  /** Repairs known damage. Each attempt reads the whole pin, so those after the first are paced, and back off. */
  async repair(options: AbortOptions = {}): Promise<void> {
    const damaged = new Map((await this.#components.replicas.damaged()).map((cid) => [pinKey(cid), cid]))
    for (const key of this.#retries.keys()) if (!damaged.has(key)) this.#retries.delete(key)
    for (const [key, cid] of damaged) {
      const { attempts = 0, dueAt = 0 } = this.#retries.get(key) ?? {}
      if (performance.now() < dueAt) continue
      if (!(await this.#verify(cid, { ...options, share: attempts === 0 ? 1 : READ_SHARE }))) continue
      const delay = backoff(attempts + 1, { initial: this.#checkInterval, max: DAY }, 0)
      this.#retries.set(key, { attempts: attempts + 1, dueAt: performance.now() + delay })
    }
  }

  /** Continues the current round, or begins one if it is due. */
  async run(options: AbortOptions = {}): Promise<void> {
    if (this.#interval === 0) return
    let progress = (this.#progress ??= await this.#load())
    const age = Date.now() - progress.startedAt
    // The age is negative if the clock was set back.
    if (progress.after === undefined && age >= 0 && age < this.#interval) return
    if ((await this.#components.ipfs.agentVersion?.(options))?.startsWith(SELF_SCRUBBING) === true) return
    if (progress.after === undefined) progress = this.#progress = { startedAt: Date.now(), isFirst: false, after: '' }
    try {
      while (progress.after !== undefined) await this.#verifyPage(progress, options)
    } finally {
      await this.#save()
    }
  }

  /** Advances the progress after each pin. */
  async #verifyPage(progress: ScrubProgress, options: AbortOptions): Promise<void> {
    const { peerId, state } = this.#components
    const { after, isFirst } = progress
    const paced = { ...options, share: READ_SHARE }
    const types = isFirst ? PinTypeBits['shard-pin'] : STORED_TYPES
    const query = { ...options, ...(after && { after }), types, limit: PAGE_SIZE }
    const page = await withPause(() => Array.fromAsync(state.list(query)), paced)
    if (page.length === 0) progress.after = undefined
    for (const pin of page) {
      if (!isRemotePin(pin, peerId) && (!isFirst || isCodedShard(pin))) await this.#verify(pin.cid, paced)
      progress.after = pinKey(pin.cid)
      if (performance.now() - this.#savedAt >= SAVE_INTERVAL) await this.#save()
    }
  }

  /**
   * Logs a failure, so that the scrub continues with the next pin.
   *
   * @returns false if the IPFS node has not pinned it, which the pin tracker reports and corrects
   * @throws ClusterError if the IPFS node is down, since the round would skip all remaining pins
   */
  async #verify(cid: CID, options: ReadOptions): Promise<boolean> {
    try {
      await this.#components.replicas.verify(cid, options)
    } catch (err) {
      options.signal?.throwIfAborted()
      if (isNodeUnreachable(err)) throw err
      if (err instanceof ClusterError && err.code === 'ERR_NOT_PINNED') return false
      this.#burst.warn('pins could not be verified', `could not verify ${cidToText(cid)}: ${messageOf(err)}`)
    }
    return true
  }

  async #load(): Promise<ScrubProgress> {
    const value = await this.#components.datastore?.get(PROGRESS_KEY)
    try {
      const { startedAt, isFirst, after } = JSON.parse(Buffer.from(value ?? []).toString()) as Partial<
        Record<keyof ScrubProgress, unknown>
      >
      if (typeof startedAt === 'number') {
        return { startedAt, isFirst: isFirst === true, ...(typeof after === 'string' && { after }) }
      }
    } catch {
      // There is none, or it is damaged: start again.
    }
    return { startedAt: Date.now(), isFirst: true, after: '' }
  }

  async #save(): Promise<void> {
    this.#savedAt = performance.now()
    await this.#components.datastore?.put(PROGRESS_KEY, Buffer.from(JSON.stringify(this.#progress)))
  }
}
