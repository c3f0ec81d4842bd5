import { cidToText, PinTypeBits } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { OWN_PREFIX } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { BurstLog, messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import { pinKey } from '../codec/index.ts'
import type { IpfsConnector } from '../ipfs/interface.ts'
import type { PinState } from '../state/interface.ts'
import type { LocalShards } from './local-shards.ts'

const DEFAULT_INTERVAL = 30 * 24 * 60 * 60_000

/** Share of the time that is spent on reading. Verifying 1 TiB takes about two days. */
const READ_SHARE = 0.05

/** Milliseconds between two checks for damaged shards and a due scrub. */
const CHECK_INTERVAL = 10 * 60_000

/** Number of pins per page. A single listing would stay open for days. */
const PAGE_SIZE = 100

/** Agent of the embedded IPFS node, which verifies its blocks itself. Damaged shards are then pinned again. */
const SELF_SCRUBBING = 'ipfs-cluster-node/'

const PROGRESS_KEY = `${OWN_PREFIX}/shard-scrub`

interface ScrubProgress {
  /** Milliseconds since the Unix epoch. */
  startedAt: number
  /** Key of the latest pin; absent when the scrub is complete. */
  after?: string
}

export interface ShardScrubComponents {
  log: Logger
  peerId: PeerId
  state: Pick<PinState, 'list'>
  ipfs: Pick<IpfsConnector, 'agentVersion'>
  shards: Pick<LocalShards, 'check' | 'repair' | 'damaged'>
  /** Stores the progress. If absent, a restart starts the scrub again. */
  datastore?: Pick<Datastore, 'get' | 'put'> | undefined
}

export interface ShardScrubInit {
  /**
   * Milliseconds from the start of a scrub to the start of the next; 0 disables it.
   *
   * @default 30 days
   */
  interval?: number | undefined
}

/**
 * Verifies the shards of this peer slowly in the background, and repairs damage that this or any other check has found.
 */
export class ShardScrub implements Startable {
  readonly #components: ShardScrubComponents
  readonly #interval: number
  readonly #task: RepeatingTask
  readonly #burst: BurstLog
  #progress: ScrubProgress | undefined

  constructor(components: ShardScrubComponents, { interval = DEFAULT_INTERVAL }: ShardScrubInit = {}) {
    this.#components = components
    this.#interval = interval
    this.#burst = new BurstLog({ log: components.log })
    this.#task = new RepeatingTask({
      interval: CHECK_INTERVAL,
      delay: CHECK_INTERVAL,
      run: (signal) => this.run({ signal }),
      onError: (err) => components.log.warn(`could not verify shards: ${messageOf(err)}`)
    })
  }

  start(): void {
    this.#task.start()
  }

  async stop(): Promise<void> {
    await this.#task.stop()
    this.#burst.flush()
  }

  /** Repairs known damage, and continues the scrub if it is due. */
  async run(options: AbortOptions = {}): Promise<void> {
    const { ipfs, shards } = this.#components
    for (const { shard } of shards.damaged) await this.#try(() => shards.repair(shard, options), shard, options)
    if (this.#interval === 0 || (await ipfs.agentVersion?.(options))?.startsWith(SELF_SCRUBBING) === true) return
    let progress = (this.#progress ??= await this.#load())
    const age = Date.now() - progress.startedAt
    if (progress.after === undefined) {
      // The age is negative if the clock was set back.
      if (age >= 0 && age < this.#interval) return
      progress = { startedAt: Date.now(), after: '' }
    }
    while (progress.after !== undefined) progress = await this.#verifyPage(progress, options)
  }

  async #verifyPage({ startedAt, after = '' }: ScrubProgress, options: AbortOptions): Promise<ScrubProgress> {
    const { peerId, state, shards } = this.#components
    const page: Pin[] = []
    const from = after === '' ? {} : { after }
    for await (const pin of state.list({ ...options, ...from, types: PinTypeBits['shard-pin'], limit: PAGE_SIZE })) {
      page.push(pin)
    }
    for (const { cid, allocations } of page) {
      if (allocations?.includes(peerId) !== true) continue
      const verify = async (): Promise<void> => {
        const { damaged } = await shards.check(cid, { ...options, share: READ_SHARE })
        if (damaged.length > 0) await shards.repair(cid, options)
      }
      await this.#try(verify, cid, options)
      await this.#save({ startedAt, after: pinKey(cid) })
    }
    const last = page.length < PAGE_SIZE ? undefined : page.at(-1)
    const progress = last === undefined ? { startedAt } : { startedAt, after: pinKey(last.cid) }
    await this.#save(progress)
    return progress
  }

  /** Logs a failure, so that the scrub continues with the next shard. */
  async #try(work: () => Promise<unknown>, shard: Pin['cid'], options: AbortOptions): Promise<void> {
    try {
      await work()
    } catch (err) {
      options.signal?.throwIfAborted()
      this.#burst.warn('shards could not be verified or repaired', `shard ${cidToText(shard)}: ${messageOf(err)}`)
    }
  }

  async #load(): Promise<ScrubProgress> {
    const value = await this.#components.datastore?.get(PROGRESS_KEY)
    try {
      const { startedAt, after } = JSON.parse(Buffer.from(value ?? []).toString()) as Partial<
        Record<keyof ScrubProgress, unknown>
      >
      if (typeof startedAt === 'number') return { startedAt, ...(typeof after === 'string' && { after }) }
    } catch {
      // There is none, or it is damaged: start a new scrub.
    }
    return { startedAt: -Infinity }
  }

  async #save(progress: ScrubProgress): Promise<void> {
    this.#progress = progress
    await this.#components.datastore?.put(PROGRESS_KEY, Buffer.from(JSON.stringify(progress)))
  }
}
