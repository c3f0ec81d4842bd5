/**
 * Verifies the pins of this peer slowly in the background, and repairs damage that this or any other check has found.
 *
 * States: the `scrub` task reads one pin after the other, in rounds. A *damaged* pin is verified again by the
 * `block-repair` controller, with backoff, until its blocks are restored. If damage remains, that controller also
 * searches the other pins for links to it.
 *
 * Invariant: only the first repair of a pin reads at full speed.
 *
 * Restart: the progress of the round and the damaged pins are in ledgers.
 */
import { cidToText, ClusterError, PinTypeBits } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { BurstLog, messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Startable, WorkResult } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { withPause } from '../content/shards/index.ts'
import type { ReadOptions } from '../content/shards/index.ts'
import { DamageFinder } from '../content/verify/damage-finder.ts'
import type { DamageRecord } from '../content/verify/damage-record.ts'
import { PAGE_SIZE } from '../content/verify/defaults.ts'
import type { LocalReplicas } from '../content/verify/local-replicas.ts'
import type { VerifyOptions } from '../content/verify/interface.ts'
import { isNodeUnreachable, isPinnedAs } from '../ipfs/index.ts'
import type { IpfsConnector } from '../ipfs/interface.ts'
import { pinKey, pinKeyToCid } from '../state/codec/index.ts'
import { isCodedShard, Ledger } from '../state/index.ts'
import type { LedgerStore } from '../state/index.ts'
import type { PinState } from '../state/interface.ts'
import { isRemotePin } from '../tracker/index.ts'
import { READ_SHARE } from './defaults.ts'
import type { Attempt, Controller } from './runtime/index.ts'
import type { Queue } from './runtime/interface.ts'

const DAY = 24 * 60 * 60_000
const DEFAULT_INTERVAL = 30 * DAY

/** Milliseconds that a round may take even with a shorter interval. */
const MIN_OVERDUE = DAY

/** Milliseconds between two checks for known damage and a due round. They follow the interval within these limits. */
const CHECK_INTERVAL = { min: 1000, max: 10 * 60_000 }

/** Milliseconds for which the check that has found damage can repair it itself. */
const REPAIR_DELAY = 30_000

/** Milliseconds between two writes of the progress. */
const SAVE_INTERVAL = 10_000

/**
 * The queue key of the search for further pins that link damaged blocks. No key of the pinset has lowercase letters.
 */
const LINKS = 'links'

const STORED_TYPES = PinTypeBits.pin | PinTypeBits['shard-pin'] | PinTypeBits['clusterdag-pin']

interface ScrubProgress {
  /** Milliseconds since the Unix epoch. */
  startedAt: number
  /** The first round skips replicated pins, so that a peer that replaces a Go peer does not read all its content. */
  isFirst: boolean
  /** Key of the latest pin; absent when the round is complete. */
  after?: string | undefined
  /** True if the round could not verify some pin. */
  hasSkipped?: boolean
}

export interface ScrubComponents {
  log: Logger
  peerId: PeerId
  state: Pick<PinState, 'list'>
  ipfs: Pick<IpfsConnector, 'scrubsItself' | 'pinStatus' | 'getBlock'>
  replicas: Pick<LocalReplicas, 'verify' | 'damaged' | 'isDamaged'>
  damaged: Pick<
    DamageRecord,
    | 'events'
    | 'isSearchDue'
    | 'isPartial'
    | 'link'
    | 'has'
    | 'isAccepted'
    | 'withSearch'
    | 'hasBlock'
    | 'heal'
    | 'expire'
  >
  datastore: LedgerStore
}

export interface ScrubInit {
  /**
   * Milliseconds from the start of a round to the start of the next; 0 disables the rounds.
   *
   * @default 30 days
   */
  interval?: number | undefined
}

export class Scrub implements Controller, Startable {
  readonly name = 'block-repair'
  /** A search for links can take hours, and must not delay the repairs. */
  readonly concurrency = 2
  readonly isLocal = true
  readonly resyncInterval: number
  readonly backoff: { initial: number; max: number }
  readonly #components: ScrubComponents
  readonly #ledger: Ledger
  readonly #interval: number
  readonly #task: RepeatingTask
  readonly #burst: BurstLog
  #progress: ScrubProgress | undefined
  #savedAt = 0
  #isLeftToNode = false
  /** Number of requests to verify a pin again, each of which makes a repair likely to succeed. */
  #rechecks = 0

  constructor(components: ScrubComponents, { interval = DEFAULT_INTERVAL }: ScrubInit = {}) {
    this.#components = components
    this.#ledger = new Ledger(components.datastore, 'scrub')
    this.#interval = interval
    this.resyncInterval = Math.max(CHECK_INTERVAL.min, Math.min(CHECK_INTERVAL.max, interval || Infinity))
    this.#burst = new BurstLog({ log: components.log })
    this.backoff = { initial: Math.min(10_000, this.resyncInterval), max: DAY }
    this.#task = new RepeatingTask({
      name: 'scrub',
      interval: this.resyncInterval,
      delay: this.resyncInterval,
      run: (signal) => this.run({ signal }),
      onError: (err) => components.log.warn(`could not verify pins, retrying later: ${messageOf(err)}`)
    })
  }

  start(): void {
    this.#task.start()
  }

  async stop(): Promise<void> {
    await this.#task.stop()
    this.#burst.flush()
  }

  /** False if neither this peer nor its IPFS node verifies the blocks periodically. */
  async isEnabled(options?: AbortOptions): Promise<boolean> {
    return this.#interval > 0 || (await this.#components.ipfs.scrubsItself?.(options)) === true
  }

  /** True if the current round has outlasted its interval, or if the last round has skipped pins. */
  get isOverdue(): boolean {
    if (this.#progress === undefined || this.#isLeftToNode) return false
    const { startedAt, after, hasSkipped = false } = this.#progress
    return hasSkipped || (after !== undefined && Date.now() - startedAt > Math.max(this.#interval, MIN_OVERDUE))
  }

  watch(queue: Queue): () => void {
    const { events } = this.#components.damaged
    const subscriptions = [
      events.on('damage', (key) => {
        for (const each of [key, LINKS]) queue.add(each, Math.min(REPAIR_DELAY, this.resyncInterval))
      }),
      events.on('unrepaired', () => queue.add(LINKS)),
      events.on('recheck', (key) => {
        this.#rechecks++
        queue.add(key)
      })
    ]
    return () => subscriptions.forEach((unsubscribe) => unsubscribe())
  }

  async *keys(options: AbortOptions = {}): AsyncGenerator<string> {
    yield* (await this.#components.replicas.damaged()).map(pinKey)
    if (this.#components.damaged.isSearchDue) yield LINKS
    await this.#components.damaged.expire({ signal: options.signal })
  }

  async reconcile(key: string, { signal, age }: Attempt): Promise<WorkResult> {
    const { replicas, damaged } = this.#components
    if (key === LINKS) return damaged.isSearchDue ? damaged.withSearch(() => this.#searchLinks({ signal })) : undefined
    const cid = pinKeyToCid(key)
    const share = age(String(this.#rechecks)) < this.resyncInterval / 2 ? 1 : READ_SHARE
    const isPinned = replicas.isDamaged(cid) && (await this.#verify(cid, { signal, share })) !== 'unpinned'
    return isPinned && replicas.isDamaged(cid) ? 'wait' : undefined
  }

  /** Records the other pins that link a damaged block, even after the removal of the pin in which it was found. */
  async #searchLinks(options: AbortOptions): Promise<void> {
    const { state, ipfs, damaged } = this.#components
    // The embedded node finds the pins of a lost leaf by itself, so leaves are not read from it.
    const readsLeaves = damaged.isPartial && (await ipfs.scrubsItself?.(options)) !== true
    const finder = new DamageFinder(this.#components, { ...options, readsLeaves })
    const search = async (pin: Pin): Promise<void> => {
      const { cid, maxDepth } = pin
      const isHeld = async (): Promise<boolean> =>
        isPinnedAs(await ipfs.pinStatus({ cid, maxDepth }, { ...options, incomplete: true }), maxDepth)
      const block = (await isHeld()) ? await finder.find(cid, maxDepth, pin) : undefined
      if (block !== undefined && (await isHeld())) await damaged.link(pin, block)
    }
    let last: Pin | undefined
    do {
      const query = { ...options, ...(last && { after: pinKey(last.cid) }), types: STORED_TYPES, limit: PAGE_SIZE }
      const page: Pin[] = await Array.fromAsync(state.list(query))
      for (const pin of page.filter((each) => !damaged.has(each.cid)))
        await search(pin).catch((err: unknown) => this.#skip(pin.cid, err, options))
      last = page.at(-1)
    } while (last !== undefined)
  }

  /**
   * Logs that a pin could not be verified.
   *
   * @throws the error if the IPFS node is down, since all remaining pins would be skipped
   */
  #skip(cid: CID, err: unknown, { signal }: AbortOptions): void {
    signal?.throwIfAborted()
    if (isNodeUnreachable(err)) throw err
    this.#burst.warn('pins could not be verified', `could not verify ${cidToText(cid)}: ${messageOf(err)}`)
  }

  /** Continues the current round, or begins one if it is due. */
  async run(options: AbortOptions = {}): Promise<void> {
    if (this.#interval === 0) return
    this.#progress ??= await this.#load()
    let progress = this.#progress
    const age = Date.now() - progress.startedAt
    // The age is negative if the clock was set back.
    const interval = progress.hasSkipped === true ? Math.min(this.#interval, DAY) : this.#interval
    if (progress.after === undefined && age >= 0 && age < interval) return
    this.#isLeftToNode = (await this.#components.ipfs.scrubsItself?.(options)) === true
    if (this.#isLeftToNode) return
    if (progress.after === undefined) {
      progress = { startedAt: Date.now(), isFirst: false, after: '' }
      this.#progress = progress
    }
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
    const paced = { ...options, share: READ_SHARE, run: `scrub ${progress.startedAt}` }
    const types = isFirst ? PinTypeBits['shard-pin'] : STORED_TYPES
    const query = { ...options, ...(after && { after }), types, limit: PAGE_SIZE }
    const page = await withPause(() => Array.fromAsync(state.list(query)), paced)
    if (page.length === 0) progress.after = undefined
    for (const pin of page) {
      const isDue = !isRemotePin(pin, peerId) && (!isFirst || isCodedShard(pin))
      if (isDue && (await this.#verify(pin.cid, paced)) === 'failed') progress.hasSkipped = true
      progress.after = pinKey(pin.cid)
      if (performance.now() - this.#savedAt >= SAVE_INTERVAL) await this.#save()
    }
  }

  /**
   * Verifies a pin. A failure is only logged, so that the scrub continues with the next pin.
   *
   * @returns `unpinned` if the IPFS node has not pinned the CID, which the pin tracker reports and corrects
   * @throws ClusterError if the IPFS node is down, since the round would skip all remaining pins
   */
  async #verify(cid: CID, options: ReadOptions & VerifyOptions): Promise<'verified' | 'unpinned' | 'failed'> {
    try {
      await this.#components.replicas.verify(cid, options)
    } catch (err) {
      if (err instanceof ClusterError && err.code === 'ERR_NOT_PINNED') return 'unpinned'
      this.#skip(cid, err, options)
      return 'failed'
    }
    return 'verified'
  }

  async #load(): Promise<ScrubProgress> {
    const value = await this.#ledger.get('progress')
    try {
      const saved = JSON.parse(value ?? '') as Partial<Record<keyof ScrubProgress, unknown>>
      const { startedAt, isFirst, after, hasSkipped } = saved
      if (typeof startedAt === 'number') {
        return {
          startedAt,
          isFirst: isFirst === true,
          hasSkipped: hasSkipped === true,
          ...(typeof after === 'string' && { after })
        }
      }
    } catch {
      // The progress is absent or damaged, so the scrub starts again.
    }
    return { startedAt: Date.now(), isFirst: true, after: '' }
  }

  async #save(): Promise<void> {
    this.#savedAt = performance.now()
    await this.#ledger.put('progress', JSON.stringify(this.#progress))
  }
}
