import { cidToText, PinTypeBits } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { Datastore, Entry, KeyRange } from '@ipfs-cluster/datastore'
import { limitedLogger, messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, ComponentLogger, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { decodePin, isPinKey, pinKey, pinKeyToCid } from './codec/index.ts'
import { splitPinLines } from './pages/pin-line.ts'
import type { CreationEntry, PinIndex } from './pin-index.ts'
import { ROOT_TYPES } from './coded-pins.ts'
import { placeOf } from './pin-index.ts'
import { timeOfDigits } from './creation-time.ts'
import type {
  AllocationCounts,
  CreationListOptions,
  CreationPlace,
  CreationRange,
  DecodeOptions,
  LineOptions,
  ListOptions,
  PinLines,
  PinState,
  StoredPin
} from './interface.ts'
import { listLines } from './pages/list-lines.ts'
import { linesOfPins } from './pages/pin-lines.ts'
import { isEvery, isOfType, storedPinTypeBit } from './stored-pin.ts'

/** The number of pins that are read per batch of a listing by time: a page often needs fewer than the index yields. */
const READ_BATCH_SIZE = 100

/** The number of requested keys that are read at once. Each read waits for another thread. */
const KEY_BATCH_SIZE = 500

/** The maximum number of log lines per minute about damaged pins. */
const MAX_WARNINGS_PER_MINUTE = 5

/** Location of the pins in the datastore, and their index. */
export interface DatastorePinStateInit {
  /** Prefix of the key of each pin, with its trailing slash. */
  prefix: string
  /** Suffix of the key of each pin; other keys are ignored. */
  suffix: string
  /** Index that the writer of the pins maintains. */
  index: PinIndex
  /** Current number of pins. */
  count(): number
  /** A value that is replaced after each commit of changes. */
  revision(): unknown
}

export interface DatastorePinStateComponents {
  datastore: Datastore
  logger: ComponentLogger
}

/** The pinset in the datastore: one protobuf message per pin. */
export class DatastorePinState implements PinState {
  readonly #datastore: Datastore
  readonly #limitedLog: Logger
  readonly #prefix: string
  readonly #suffix: string
  readonly #index: PinIndex
  readonly #count: () => number
  readonly #revision: () => unknown
  #lastCounts: { readonly revision: unknown; readonly counts: AllocationCounts } | undefined

  constructor(components: DatastorePinStateComponents, init: DatastorePinStateInit) {
    this.#datastore = components.datastore
    const log = components.logger.forComponent('state')
    this.#limitedLog = limitedLogger(log, MAX_WARNINGS_PER_MINUTE, () => performance.now())
    this.#prefix = init.prefix
    this.#suffix = init.suffix
    this.#index = init.index
    this.#count = () => init.count()
    this.#revision = () => init.revision()
  }

  async get(cid: CID, options: AbortOptions = {}): Promise<Pin | undefined> {
    const value = await this.#datastore.get(this.#keyOf(pinKey(cid)), options)
    return value && this.#tryRead(cid, value)
  }

  async lookup(cid: CID, options: AbortOptions = {}): Promise<Pin | 'damaged' | undefined> {
    const value = await this.#datastore.get(this.#keyOf(pinKey(cid)), options)
    return value && (this.#tryRead(cid, value) ?? 'damaged')
  }

  has(cid: CID, options: AbortOptions = {}): Promise<boolean> {
    return this.#datastore.has(this.#keyOf(pinKey(cid)), options)
  }

  async getStored(keys: readonly string[], options: AbortOptions = {}): Promise<readonly StoredPin[]> {
    const values = await this.#datastore.getMany(
      keys.map((key) => this.#keyOf(key)),
      options
    )
    return keys.flatMap((key, i) => {
      const value = values[i]
      return value === undefined ? [] : [{ key, value }]
    })
  }

  async *list(options: DecodeOptions = {}): AsyncGenerator<Pin> {
    // Few pins are of a type other than `pin`, so searching the pages for them takes a tenth of the time.
    const isSearch = options.keys === undefined && !isOfType(PinTypeBits.pin, options.types ?? 0)
    if (isSearch || options.skips !== undefined) {
      yield* this.#listFromLines(options)
      return
    }
    for await (const batch of this.listStored(options)) {
      for (const { key, value } of batch) {
        const pin = this.#tryRead(pinKeyToCid(key), value)
        if (pin !== undefined) yield pin
      }
    }
  }

  async *listStored(options: ListOptions = {}): AsyncGenerator<readonly StoredPin[]> {
    const { types = 0, limit = Number.POSITIVE_INFINITY } = options
    let left = limit
    if (left <= 0) return
    for await (const pins of this.#pins(options)) {
      const batch = pins.filter(({ value }) => hasType(value, types)).slice(0, left)
      left -= batch.length
      if (batch.length > 0) yield batch
      if (left <= 0) return
    }
  }

  async *listLines(options: LineOptions = {}): AsyncGenerator<PinLines> {
    const pins = { prefix: this.#prefix, suffix: this.#suffix }
    // Reading a few pins directly is faster than reading the pages that contain them.
    const batches =
      options.keys === undefined
        ? listLines({ datastore: this.#datastore, pins, pages: this.#index.pages }, options)
        : this.#listLinesOf(options)
    for await (const lines of batches) {
      for (const { key, cause } of lines.unreadable) this.#reportUnreadable(pinKeyToCid(key), cause)
      yield lines
    }
  }

  async *#listFromLines({ skips, ...options }: DecodeOptions): AsyncGenerator<Pin> {
    for await (const lines of this.listLines(options)) {
      const wanted = splitPinLines(lines.bytes).filter((line) => skips?.(line) !== true)
      lines.release()
      for (const line of wanted) yield line.decode()
    }
  }

  async *#listLinesOf(options: ListOptions): AsyncGenerator<PinLines> {
    for await (const pins of this.listStored(options)) yield* linesOfPins(pins)
  }

  async *listByCreation(
    options: CreationListOptions = {}
  ): AsyncGenerator<readonly (StoredPin & CreationPlace)[], void, undefined> {
    const { types = 0, ...range } = options
    for await (const entries of this.#index.entries(this.#datastore, range)) {
      const wanted = entries.filter(({ type }) => isOfType(type, types))
      for (let i = 0; i < wanted.length; i += READ_BATCH_SIZE) {
        yield await this.#readEntries(wanted.slice(i, i + READ_BATCH_SIZE), options)
      }
    }
  }

  async placesOf(keys: readonly string[], options: AbortOptions = {}): Promise<CreationPlace[]> {
    return (await this.getStored(keys, options)).flatMap(({ key, value }) => {
      const place = placeOf(key, value)
      return place !== undefined && (place.type & ROOT_TYPES) !== 0
        ? [{ created: timeOfDigits(place.digits), key }]
        : []
    })
  }

  countByCreation(range: Pick<CreationRange, 'before' | 'after' | 'signal'> = {}): Promise<number> {
    return this.#index.count(this.#datastore, range)
  }

  pinsPerPeer(options: AbortOptions = {}): Promise<ReadonlyMap<PeerId, number>> {
    return this.#index.pinsPerPeer(this.#datastore, options)
  }

  /** Caches the counts until the next change, because reading the counts of 20,000 sets of peers takes 80 ms. */
  async allocationCounts(options: AbortOptions = {}): Promise<AllocationCounts> {
    const revision = this.#revision()
    if (this.#lastCounts !== undefined && this.#lastCounts.revision === revision) return this.#lastCounts.counts
    const counts = await this.#index.allocationCounts(this.#datastore, options)
    this.#lastCounts = { revision, counts }
    return counts
  }

  async count(): Promise<number> {
    return this.#count()
  }

  #keyOf(key: string): string {
    return this.#prefix + key + this.#suffix
  }

  async *#pins({ keys, after, ...options }: ListOptions): AsyncGenerator<readonly StoredPin[]> {
    if (keys === undefined) {
      for await (const entries of this.#datastore.entries(this.#rangeAfter(after), options)) yield this.#pinsOf(entries)
      return
    }
    const wanted = keys.filter((key) => key > (after ?? '') && isPinKey(key))
    for (let i = 0; i < wanted.length; i += KEY_BATCH_SIZE) {
      yield await this.getStored(wanted.slice(i, i + KEY_BATCH_SIZE), options)
    }
  }

  /** Returns the key range of the pins after a key. Keys without the suffix belong to the consensus. */
  #rangeAfter(after: string | undefined): KeyRange {
    const pins = { prefix: this.#prefix, suffix: this.#suffix }
    return after === undefined ? pins : { ...pins, gt: this.#keyOf(after) }
  }

  /** Reads the pins of index entries. Skips pins that have changed since the index was read. */
  async #readEntries(entries: readonly CreationEntry[], options: AbortOptions): Promise<(StoredPin & CreationPlace)[]> {
    const digitsOf = new Map(entries.map(({ key, digits }) => [key, digits]))
    const pins = await this.getStored([...digitsOf.keys()], options)
    return pins.flatMap((pin) => {
      const digits = placeOf(pin.key, pin.value)?.digits
      return digits === undefined || digits !== digitsOf.get(pin.key) ? [] : [{ ...pin, created: timeOfDigits(digits) }]
    })
  }

  #pinsOf(entries: readonly Entry[]): StoredPin[] {
    const pins: StoredPin[] = []
    for (const { key: stored, value } of entries) {
      const key = stored.slice(this.#prefix.length, stored.length - this.#suffix.length)
      if (isPinKey(key)) pins.push({ key, value })
    }
    return pins
  }

  /** A damaged pin is reported as absent, so that it does not affect the others. */
  #tryRead(cid: CID, value: Uint8Array): Pin | undefined {
    try {
      return decodePin(value, cid)
    } catch (err) {
      this.#reportUnreadable(cid, err)
      return undefined
    }
  }

  #reportUnreadable(cid: CID, cause: unknown): void {
    this.#limitedLog.error(`ignored the pin of ${cidToText(cid)}, which cannot be read: ${messageOf(cause)}`)
  }
}

function hasType(value: Uint8Array, types: number): boolean {
  return isEvery(types) || isOfType(storedPinTypeBit(value), types)
}
