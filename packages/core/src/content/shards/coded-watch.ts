import { cidToText, PinTypeBits } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { abortable, BurstLog, messageOf, paced, RepeatingTask, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions, EventBus, EventSource, Logger, Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pMapIterable } from 'p-map'
import { pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import type { ClusterHoldings, Holders } from '../replicas/index.ts'
import { isCodedPin } from '../../state/index.ts'
import type { PinState } from '../../state/interface.ts'
import type { CodedPins } from './coded-pins.ts'
import type { CodedCounts, CodedPinChange } from './coded-risks.ts'
import { CodedRisks, riskOf } from './coded-risks.ts'
import type { Assessment } from './shard-health.ts'

/** Milliseconds between two checks of the holdings and of changed pins. */
const WATCH_INTERVAL = 5000

/** Milliseconds between attempts to read pins whose list of shards could not be read. */
const RETRY_INTERVAL = 60_000

/** Milliseconds between two scans of the pinset, which may be replaced without events for its pins. */
const SCAN_INTERVAL = 60 * 60_000

/** Number of pins that are read at the same time. */
const READS_AT_ONCE = 4

/** Milliseconds for which a request waits until changed pins are read. */
const CATCH_UP_TIMEOUT = 2000

export interface ErasureEvents {
  /** The redundancy of a pin is used up: it may be lost with the next peer, or is lost already. */
  'erasure:critical': CodedPinChange
  /** A pin that was reported as critical has regained all of its shards. */
  'erasure:healthy': CodedPinChange
}

export interface CodedWatchComponents {
  log: Logger
  codedPins: Pick<CodedPins, 'read'>
  state: Pick<PinState, 'get' | 'list'>
  holdings: Pick<ClusterHoldings, 'latest' | 'addShardHolders'>
  events: EventSource<{ 'pin:put': { pin: Pin }; 'pin:delete': { cid: CID } }> & Pick<EventBus<ErasureEvents>, 'emit'>
}

/** A pin whose list of shards has not been read. */
export const UNASSESSED: Assessment = { state: 'unknown', margin: -1, toleratedPeers: 0, mayBeReadable: true }

/**
 * Tracks the remaining redundancy of all erasure-coded pins, by their keys in the pinset. A pin is read again when
 * one of its pins changes.
 */
export class CodedWatch implements Startable {
  readonly #components: CodedWatchComponents
  readonly #burst: BurstLog
  readonly #task: RepeatingTask
  readonly #risks = new CodedRisks()
  /** Pins that have to be read again. */
  #changed = new Set<string>()
  /** Pins of the current round of reads. */
  #reading: ReadonlySet<string> = new Set()
  /** Pins whose list of shards could not be read. */
  readonly #unreadable = new Set<string>()
  /** The critical pins by key. The value is true if `erasure:critical` was emitted for the pin. */
  readonly #critical = new Map<string, boolean>()
  /** The holdings with which all pins were last assessed; undefined if a pin has changed since. */
  #assessed: Holders | undefined
  #counted: { readonly holders: Holders; readonly counts: Promise<CodedCounts> } | undefined
  #update: Promise<void> = Promise.resolve()
  #stopped = new AbortController()
  #scannedAt = -Infinity
  #retriedAt = 0
  #isComplete = false
  #hasAssessed = false
  #unsubscribe: (() => void)[] = []

  constructor(components: CodedWatchComponents, { interval = WATCH_INTERVAL }: { interval?: number | undefined } = {}) {
    this.#components = components
    this.#burst = new BurstLog({ log: components.log })
    this.#task = new RepeatingTask({
      name: 'erasure-health',
      interval,
      run: async () => {
        await this.#readChanges()
        await this.#reportChanges()
      },
      onError: (err) => components.log.error(`could not check erasure-coded pins: ${messageOf(err)}`)
    })
  }

  start(): void {
    const { events } = this.#components
    this.#stopped = new AbortController()
    this.#unsubscribe = [
      events.on('pin:put', ({ pin }) => this.#onPut(pin)),
      events.on('pin:delete', ({ cid }) => this.#onDelete(cid))
    ]
    this.#task.start()
  }

  async stop(): Promise<void> {
    for (const unsubscribe of this.#unsubscribe.splice(0)) unsubscribe()
    this.#stopped.abort()
    await this.#task.stop()
    await this.#update.catch(() => {})
    this.#burst.flush()
  }

  /** True if the pinset contains erasure-coded pins, as far as it has been read. */
  get hasCodedPins(): boolean {
    return this.#risks.size + this.#changed.size + this.#reading.size + this.#unreadable.size > 0
  }

  /** Reads the pins that have changed. Waits for two seconds at most; pins that are not read by then are unknown. */
  async catchUp({ signal }: AbortOptions = {}): Promise<void> {
    if (this.#unsubscribe.length === 0 || (this.#isComplete && this.#changed.size + this.#reading.size === 0)) return
    await withDeadline(CATCH_UP_TIMEOUT, signal, (limited) =>
      abortable(this.#readChanges(), { signal: limited })
    ).catch(() => signal?.throwIfAborted())
  }

  /** See `ClusterErasure.counts`. */
  async counts(holders: Holders, without: readonly PeerId[]): Promise<CodedCounts | undefined> {
    if (!this.#isComplete) return undefined
    if (without.length === 0 && this.#counted?.holders !== holders) {
      this.#counted = { holders, counts: this.#risks.count(holders, []) }
    }
    const cached = without.length === 0 ? this.#counted?.counts : undefined
    const { codedPins, ...counts } = await (cached ?? this.#risks.count(holders, without))
    const unread = this.#unread().length
    return {
      ...counts,
      codedPins: { ...codedPins, total: codedPins.total + unread, unknown: codedPins.unknown + unread },
      possiblyUnavailable: counts.possiblyUnavailable + unread
    }
  }

  /** See `ClusterErasure.shardsPerPeer`. */
  get shardsPerPeer(): ReadonlyMap<PeerId, number> {
    return this.#risks.shardsPerPeer
  }

  /** See `Erasure.conditions`. */
  async conditions(holders: Holders): Promise<Map<string, Assessment>> {
    const conditions = new Map(this.#unread().map((key) => [key, UNASSESSED]))
    for await (const batch of this.#risks.assess(holders))
      for (const [key, codedPin] of batch) conditions.set(key, codedPin)
    return conditions
  }

  #unread(): string[] {
    return [...new Set([...this.#unreadable, ...this.#changed, ...this.#reading])].filter(
      (key) => !this.#risks.has(key)
    )
  }

  #onPut(pin: Pin): void {
    if (isCodedPin(pin)) this.#changed.add(pinKey(pin.cid))
    else if (pin.type === 'shard-pin') this.#onShardChange(pin.reference ?? pin.cid)
    // A pin may be stored in replicas now.
    else if (this.hasCodedPins) this.#onDelete(pin.cid)
  }

  #onShardChange(indexShard: CID): void {
    for (const codedPin of this.#risks.codedPinsWith(pinKey(indexShard))) this.#changed.add(codedPin)
  }

  #onDelete(cid: CID): void {
    if (!this.hasCodedPins) return
    const key = pinKey(cid)
    this.#forget(key)
    this.#onShardChange(cid)
    // A concurrent read may still find the pin, so read it again.
    if (this.#reading.has(key)) this.#changed.add(key)
  }

  #forget(key: string): void {
    this.#changed.delete(key)
    this.#unreadable.delete(key)
    this.#critical.delete(key)
    if (this.#risks.has(key)) this.#counted = undefined
    this.#risks.delete(key)
  }

  /** Reads the changed pins, after any earlier call has finished. */
  #readChanges(): Promise<void> {
    const read = (): Promise<void> => this.#readAll({ signal: this.#stopped.signal })
    this.#update = this.#update.then(read, read)
    return this.#update
  }

  async #readAll(options: AbortOptions): Promise<void> {
    const now = performance.now()
    if (now - this.#scannedAt >= SCAN_INTERVAL) {
      await this.#scan(options)
      this.#scannedAt = now
    }
    if (now - this.#retriedAt >= RETRY_INTERVAL) {
      for (const key of this.#unreadable) this.#changed.add(key)
      this.#retriedAt = now
    }
    this.#reading = this.#changed
    this.#changed = new Set()
    const reads = pMapIterable(this.#reading, (key) => this.#read(key, options), { concurrency: READS_AT_ONCE })
    for await (const _ of paced(reads, options));
    this.#reading = new Set()
    this.#isComplete = true
  }

  /** Finds pins that were added or removed without an event. */
  async #scan(options: AbortOptions): Promise<void> {
    const stale = new Set([...this.#risks.keys(), ...this.#unreadable])
    this.#risks.clearAllocations()
    const pins = this.#components.state.list({ ...options, types: PinTypeBits['meta-pin'] })
    for await (const pin of paced(pins, options)) {
      if (!isCodedPin(pin)) continue
      const key = pinKey(pin.cid)
      stale.delete(key)
      this.#changed.add(key)
    }
    for (const key of stale) this.#forget(key)
  }

  async #read(key: string, options: AbortOptions): Promise<void> {
    const { state, codedPins, holdings } = this.#components
    try {
      const pin = await state.get(pinKeyToCid(key), options)
      const codedPin = pin && (await codedPins.read(pin, options))
      if (codedPin === undefined) return this.#forget(key)
      this.#unreadable.delete(key)
      this.#risks.set(key, codedPin)
      holdings.addShardHolders(codedPin.groups.flat().flatMap((shard) => shard.pin?.allocations ?? []))
    } catch {
      options.signal?.throwIfAborted()
      // The cached shards of the pin may predate a conversion, so they are dropped.
      this.#risks.delete(key)
      this.#unreadable.add(key)
    }
    this.#assessed = undefined
    this.#counted = undefined
  }

  /** Emits an event for each pin that has become critical, or is healthy after that. */
  async #reportChanges(): Promise<void> {
    if (this.#risks.size === 0) {
      this.#hasAssessed = true
      return
    }
    const holders = this.#components.holdings.latest()
    if (holders === this.#assessed) return
    this.#assessed = holders
    for await (const batch of this.#risks.assess(holders)) {
      for (const [key, codedPin] of batch) {
        const risk = riskOf(codedPin)
        if (risk === 'none') {
          if (this.#critical.get(key) === true) this.#report(key, codedPin)
          this.#critical.delete(key)
        } else if ((risk === 'critical' || risk === 'lost') && !this.#critical.has(key)) {
          // A pin that was critical before this peer has started is shown by the overview, not by an event.
          this.#critical.set(key, this.#hasAssessed)
          if (this.#hasAssessed) this.#report(key, codedPin)
        }
      }
    }
    this.#hasAssessed = true
  }

  #report(key: string, { margin, state }: Assessment): void {
    const { events } = this.#components
    const change = { cid: pinKeyToCid(key), margin, state }
    const cid = cidToText(change.cid)
    if (state === 'healthy') {
      this.#burst.info('erasure-coded pins are healthy again', `${cid} has all of its shards again`)
      events.emit('erasure:healthy', change)
    } else {
      this.#burst.warn('erasure-coded pins have no redundancy left', `${cid} has no redundancy left`)
      events.emit('erasure:critical', change)
    }
  }
}
