import type { Usage } from '@ipfs-cluster/api'
import { PinRequest } from '@ipfs-cluster/api'
import type { Datastore, Write } from '@ipfs-cluster/datastore'
import type { CrdtKeys, Element, ValueChange } from '@ipfs-cluster/merkle-crdt'
import { KeyedQueue } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { pinKey } from '../../state/codec/index.ts'
import { timeDigits, timeOfDigits } from '../../state/creation-time.ts'
import {
  CLUSTER_OWNER,
  RELEASES,
  REMOVED_VERSIONS,
  removedVersionKey,
  requestKey,
  REQUESTS,
  SIZES,
  TOKENS
} from './kinds.ts'
import { sharedBytes } from './shared-bytes.ts'
import type { VersionCost } from './shared-bytes.ts'

const EMPTY = new Uint8Array(0)
const NO_USAGE: Usage = { bytes: 0, pins: 0, inProgress: 0, failed: 0 }

/** Steps of the grace period in which removals are summed, so that the list of a user stays short. */
const REMOVAL_STEPS = 60

/**
 * Minimum milliseconds for which leftovers count toward the usage. Automatic garbage collection keeps new blocks for
 * that long.
 */
const LEFTOVER_PERIOD = 3_600_000

/** Content that a user no longer owns, but that the cluster still stores. */
export interface Removed {
  readonly bytes: number
  readonly pins: number
}

/** Sums of removed content, each with the end of its period in Unix milliseconds. */
type Removals = (Removed & { readonly end: number })[]

type Counter = Exclude<keyof Usage, 'removedBytes' | 'removedPins'>

/**
 * Why work is queued:
 *
 * - `added`, `removed`: the subject is a pin key that has gained or lost a request. `added` also follows a release.
 * - `ending`: the subject is the key of a request that expires or awaits its replacement.
 */
type DueCause = 'added' | 'removed' | 'ending'

/** An entry of the durable work queue. */
export interface DueEntry {
  /** Key of the entry in the datastore. */
  readonly key: string
  /** Unix milliseconds. */
  readonly dueAt: number
  readonly cause: DueCause
  readonly subject: string
}

/** Number of requests for one CID by owner, without failed requests. */
type Owners = Map<string, number>

/** The effect of a commit on one CID. */
interface CidChange {
  readonly owners: Owners
  size?: ValueChange
}

/**
 * Data that each peer derives from the records. The index is written in the same batches as the records, so both always
 * agree.
 */
export class RecordIndex {
  /** Milliseconds for which further removals count as `Usage.removedBytes`. With 0, they are not counted. */
  gracePeriod = 0
  readonly #datastore: Datastore
  readonly #keys: CrdtKeys
  readonly #prefix: string
  readonly #leftoverWrites = new KeyedQueue<string>()
  #sequence = 0

  constructor(datastore: Datastore, keys: CrdtKeys) {
    this.#datastore = datastore
    this.#keys = keys
    this.#prefix = `${keys.own}/index/`
  }

  async usage(owner: string): Promise<Usage> {
    const [counters, ...lists] = await this.#datastore.getMany(
      ['usage', 'removals', 'leftovers'].map((name) => this.#key(name, owner))
    )
    const { bytes, pins } = lists.flatMap(readRemovals).reduce(addRemoved, { bytes: 0, pins: 0 })
    const usage = readJson(counters, NO_USAGE)
    return {
      ...usage,
      // A version can arrive before its size, so the sum can be negative and is raised to 0.
      bytes: Math.max(0, usage.bytes),
      ...(bytes > 0 && { removedBytes: bytes }),
      ...(pins > 0 && { removedPins: pins })
    }
  }

  /**
   * Counts the content that an upload or a fetch has stored without an owner, like a removal. Only this peer stores
   * that figure.
   */
  addLeftovers(owner: string, leftovers: Removed): Promise<void> {
    const period = Math.max(this.gracePeriod, LEFTOVER_PERIOD)
    return this.#leftoverWrites.run(owner, async () =>
      this.#datastore.batch([await this.#removalWrite(this.#key('leftovers', owner), leftovers, period)])
    )
  }

  /** Returns the users whose request for a pin key has not failed. */
  async owners(key: string): Promise<string[]> {
    return [...readOwners(await this.#datastore.get(this.#key('owners', key))).keys()]
  }

  /** The pin keys that have {@link owners}, in batches. */
  async *requestedKeys(options: AbortOptions): AsyncGenerator<string[]> {
    const prefix = this.#key('owners', '')
    for await (const keys of this.#datastore.keys({ prefix }, options))
      yield keys.map((key) => key.slice(prefix.length))
  }

  /** Returns the subset of the pin keys that have {@link owners}. */
  async filterRequested(keys: readonly string[]): Promise<Set<string>> {
    const owners = await this.#datastore.getMany(keys.map((key) => this.#key('owners', key)))
    return new Set(keys.filter((_, i) => owners[i] !== undefined))
  }

  /** A page of the pin keys that have {@link owners} but no size, sorted. */
  async unsized(after: string | undefined, limit: number): Promise<string[]> {
    const prefix = this.#key('unsized', '')
    const keys = await Array.fromAsync(this.#datastore.keys({ prefix, gt: prefix + (after ?? ''), limit }))
    return keys.flat().map((key) => key.slice(prefix.length))
  }

  /** The number of size records, and the sum of their bytes. */
  async sizes(): Promise<{ count: number; bytes: number }> {
    return readJson(await this.#datastore.get(this.#key('sizes')), { count: 0, bytes: 0 })
  }

  /** IDs of the requests of a user for a pin key, oldest first. */
  requestIds(owner: string, key: string): Promise<string[]> {
    return this.#below(this.#key('requests', owner, key, ''))
  }

  /** IDs of the requests of a user that await the replacement by a pin key. */
  predecessorIds(owner: string, key: string): Promise<string[]> {
    return this.#below(this.#key('predecessors', owner, key, ''))
  }

  /** IDs of all requests of a user that await their replacement. */
  async replacedIds(owner: string): Promise<string[]> {
    const suffixes = await this.#below(this.#key('predecessors', owner, ''))
    return suffixes.map((suffix) => suffix.slice(suffix.indexOf('/') + 1))
  }

  /** Record IDs of the requests that are versions of aliases. */
  aliasVersions(): Promise<string[]> {
    return this.#below(this.#key('versions', ''))
  }

  /**
   * Record IDs of removed versions, sorted by their pin keys, in batches.
   *
   * @param key - a pin key. If undefined, the versions of all pin keys are listed
   */
  async *removedVersions(key: string | undefined, options: AbortOptions): AsyncGenerator<string[]> {
    const prefix = this.#key('removed-versions', ...(key === undefined ? [] : [key]), '')
    for await (const keys of this.#datastore.keys({ prefix }, options))
      yield keys.map((each) => each.slice(each.lastIndexOf('/') + 1))
  }

  /** True if there is a request, a release, or queued work that a removed request has left. */
  async hasRequests(): Promise<boolean> {
    for (const prefix of [this.#key('requests', ''), this.#key('due', ''), this.#keys.current + RELEASES.prefix])
      for await (const keys of this.#datastore.keys({ prefix, limit: 1 })) if (keys.length > 0) return true
    return false
  }

  tokenIds(user: string): Promise<string[]> {
    return this.#below(this.#key('tokens', user, ''))
  }

  /** The ID of the newest request of a user for each CID, in batches, sorted by pin key. */
  async *newestRequestIds(
    owner: string,
    { after, signal }: AbortOptions & { after?: string | undefined }
  ): AsyncGenerator<string[]> {
    const prefix = this.#key('requests', owner, '')
    let last: string[] = []
    const range = { prefix, ...(after !== undefined && { gt: `${prefix}${after}/~` }) }
    for await (const found of this.#datastore.keys(range, { signal })) {
      const ids: string[] = []
      for (const entry of found.map((key) => key.slice(prefix.length).split('/'))) {
        if (last[0] !== entry[0]) ids.push(...last.slice(1))
        last = entry
      }
      yield ids
    }
    yield last.slice(1)
  }

  /** Entries of the work queue that were due before a time in Unix milliseconds, in batches. */
  async *due(before: number, options: AbortOptions): AsyncGenerator<DueEntry[]> {
    const prefix = this.#key('due', '')
    for await (const keys of this.#datastore.keys({ prefix, lt: prefix + timeDigits(before) }, options)) {
      yield keys.map((key) => this.dueEntry(key))
    }
  }

  /** @param key - see {@link DueEntry.key} */
  dueEntry(key: string): DueEntry {
    const [time = '', cause, subject = ''] = key.slice(this.#key('due', '').length).split('/')
    return { key, dueAt: timeOfDigits(time), cause: cause as DueCause, subject }
  }

  /** Returns the request of a `removed` entry as it was before the change. The change may have been only an edit. */
  async removedRequest({ key }: DueEntry): Promise<PinRequest | undefined> {
    const value = await this.#datastore.get(key)
    return value?.length ? PinRequest.fromJSON(readJson(value, {})) : undefined
  }

  dequeue({ key }: DueEntry): Promise<void> {
    return this.#datastore.delete(key)
  }

  /**
   * See `SetIndex.writesFor`.
   *
   * @param areOld - true if the changes come from a history base, so that their removals start no grace period
   */
  async writesFor(changes: readonly ValueChange[], areOld = false): Promise<Write[]> {
    const writes: Write[] = []
    const growth = new UsageGrowth()
    const cids = new Map<string, CidChange>()
    const changeOf = (key: string): CidChange => {
      const change = cids.get(key) ?? { owners: new Map() }
      cids.set(key, change)
      return change
    }
    for (const change of changes) {
      const { key, before, after } = change
      for (const [value, by] of [
        [before, -1],
        [after, 1]
      ] as const) {
        const token = TOKENS.decode(key, value)
        if (token !== undefined) writes.push(toggle(this.#key('tokens', token.user, token.id), by))
        const { version } = REMOVED_VERSIONS.decode(key, value) ?? {}
        if (version !== undefined)
          writes.push(toggle(this.#key('removed-versions', pinKey(version.cid), removedVersionKey(version)), by))
        const request = REQUESTS.decode(key, value)
        if (request === undefined) continue
        writes.push(...this.#requestWrites(request, by))
        growth.add(request.owner, 'pins', by)
        if (request.failure !== '') growth.add(request.owner, 'failed', by)
        else increment(changeOf(pinKey(request.cid)).owners, request.owner, by)
      }
      const sized = SIZES.idOf(key)
      const released = RELEASES.idOf(key)
      if (sized !== undefined) changeOf(sized).size = change
      if (released !== undefined && after !== undefined) writes.push(this.#enqueue('added', released))
    }
    return [
      ...writes,
      ...(await this.#ownerWrites(cids, growth)),
      ...(await this.#versionWrites(changes, growth)),
      ...(await this.#usageWrites(growth)),
      ...(areOld ? [] : await this.#removalWrites(growth)),
      ...(await this.#totalWrites(cids))
    ]
  }

  /** See `SetIndex.rebuild`. */
  async rebuild(entries: AsyncIterable<readonly Element[]>): Promise<number> {
    await this.#datastore.deleteRange({ prefix: this.#prefix })
    let count = 0
    for await (const batch of entries) {
      count += batch.length
      await this.#datastore.batch(
        await this.writesFor(batch.map(({ key, value }) => ({ key, before: undefined, after: value })))
      )
    }
    return count
  }

  #requestWrites(request: PinRequest, by: number): Write[] {
    const { owner, id, cid, expireAt, replacedBy, failure } = request
    const times = [...(expireAt.isZero ? [] : [expireAt.toMilliseconds()]), ...(replacedBy === undefined ? [] : [0])]
    return [
      toggle(this.#key('requests', owner, pinKey(cid), id), by),
      ...(request.alias === undefined ? [] : [toggle(this.#key('versions', requestKey(request)), by)]),
      ...(replacedBy === undefined ? [] : [toggle(this.#key('predecessors', owner, pinKey(replacedBy), id), by)]),
      ...times.map((time) => toggle(this.#key('due', timeDigits(time), 'ending', requestKey(request)), by)),
      ...(failure === ''
        ? [by > 0 ? this.#enqueue('added', pinKey(cid)) : this.#enqueue('removed', pinKey(cid), request)]
        : [])
    ]
  }

  /** Updates the owners of each CID, and moves its size from the usage of its old owners to its new owners. */
  async #ownerWrites(cids: ReadonlyMap<string, CidChange>, growth: UsageGrowth): Promise<Write[]> {
    if (cids.size === 0) return []
    const stored = await this.#datastore.getMany(
      [...cids.keys()].flatMap((key) => [this.#key('owners', key), this.#keys.value(SIZES.prefix + key)])
    )
    return [...cids].flatMap(([key, change], i) => {
      if (stored[2 * i] === undefined && change.owners.size === 0) return []
      const owners = readOwners(stored[2 * i])
      const size = stored[2 * i + 1]
      const bytes = bytesOf(change.size === undefined ? size : change.size.after)
      const former = [...owners.keys()]
      growth.addContent(former, bytesOf(size), -1)
      for (const [owner, by] of change.owners) increment(owners, owner, by)
      growth.addContent(owners.keys(), bytes, 1)
      if (owners.size === 0) for (const owner of former) growth.addRemoved(owner, bytes ?? 0)
      return [
        writeJson(this.#key('owners', key), owners.size === 0 ? undefined : [...owners]),
        toggle(this.#key('unsized', key), bytes === undefined ? owners.size : 0)
      ]
    })
  }

  /**
   * Stores the version costs of each user, and subtracts the bytes that the versions share from the usage and from the
   * removed bytes.
   */
  async #versionWrites(changes: readonly ValueChange[], growth: UsageGrowth): Promise<Write[]> {
    const writes: Write[] = []
    const versions = changes.flatMap(({ key, before, after }) => {
      const old = REQUESTS.decode(key, before)
      const current = REQUESTS.decode(key, after)
      const version = current?.alias === undefined ? old : current
      if (version?.alias === undefined || version.owner === CLUSTER_OWNER) return []
      const { owner, id, cid, alias } = version
      const isLive = version === current && current.failure === ''
      return { owner, id, cost: isLive ? { id, key: pinKey(cid), base: alias.base } : undefined }
    })
    for (const [owner, changed] of Map.groupBy(versions, (version) => version.owner)) {
      const costs = await this.#costs(owner)
      const before = sharedBytes(costs.values())
      for (const { id, cost } of changed) if (cost !== undefined) costs.set(id, cost)
      const beforeRemovals = sharedBytes(costs.values())
      for (const { id, cost } of changed) if (cost === undefined) costs.delete(id)
      const after = sharedBytes(costs.values())
      growth.add(owner, 'bytes', before - after)
      growth.lowerRemoved(owner, beforeRemovals - after)
      writes.push(...changed.map(({ id, cost }) => writeJson(this.#key('costs', owner, id), cost)))
    }
    return writes
  }

  async #costs(owner: string): Promise<Map<string, VersionCost>> {
    const prefix = this.#key('costs', owner, '')
    const ids = await this.#below(prefix)
    const values = await this.#datastore.getMany(ids.map((id) => prefix + id))
    const costs = values.flatMap((value) => readJson<VersionCost | []>(value, []))
    return new Map(costs.map((cost) => [cost.id, cost]))
  }

  async #totalWrites(cids: ReadonlyMap<string, CidChange>): Promise<Write[]> {
    const changes = [...cids.values()].flatMap(({ size }) => size ?? [])
    if (changes.length === 0) return []
    const total = await this.sizes()
    for (const change of changes) {
      const before = bytesOf(change.before)
      const after = bytesOf(change.after)
      if (after !== undefined) total.count++
      if (before !== undefined) total.count--
      total.bytes += (after ?? 0) - (before ?? 0)
    }
    return [writeJson(this.#key('sizes'), total.count === 0 ? undefined : total)]
  }

  async #usageWrites({ byOwner }: UsageGrowth): Promise<Write[]> {
    return Promise.all(
      [...byOwner].map(async ([owner, growth]) => {
        const usage = { ...readJson(await this.#datastore.get(this.#key('usage', owner)), NO_USAGE) }
        for (const [name, by] of growth) usage[name] += by
        return writeJson(this.#key('usage', owner), usage.pins === 0 ? undefined : usage)
      })
    )
  }

  async #removalWrites({ removed }: UsageGrowth): Promise<Write[]> {
    if (this.gracePeriod === 0) return []
    return Promise.all(
      [...removed].map(([owner, amount]) => this.#removalWrite(this.#key('removals', owner), amount, this.gracePeriod))
    )
  }

  async #removalWrite(key: string, amount: Removed, period: number): Promise<Write> {
    const step = period / REMOVAL_STEPS
    const end = Math.ceil((Date.now() + period) / step) * step
    const removals = readRemovals(await this.#datastore.get(key))
    const sum = removals.filter((each) => each.end === end).reduce(addRemoved, amount)
    return writeJson(key, [...removals.filter((each) => each.end !== end), { ...sum, end }])
  }

  /**
   * Queues work. Each entry has its own key, so that finishing one entry cannot drop a later entry for the same CID.
   */
  #enqueue(cause: DueCause, subject: string, request?: PinRequest): Write {
    const key = this.#key('due', timeDigits(Date.now()), cause, subject, String(this.#sequence))
    this.#sequence++
    return { type: 'put', key, value: request === undefined ? EMPTY : Buffer.from(PinRequest.toText(request)) }
  }

  async #below(prefix: string): Promise<string[]> {
    const batches = await Array.fromAsync(this.#datastore.keys({ prefix }))
    return batches.flat().map((key) => key.slice(prefix.length))
  }

  #key(...segments: string[]): string {
    return this.#prefix + segments.join('/')
  }
}

/** Accumulated changes of the usage of each user. */
class UsageGrowth {
  readonly byOwner = new Map<string, Map<Counter, number>>()
  /** The CIDs that have lost their last owner, by that owner. */
  readonly removed = new Map<string, Removed>()

  addRemoved(owner: string, bytes: number): void {
    this.removed.set(owner, addRemoved(this.removed.get(owner) ?? { bytes: 0, pins: 0 }, { bytes, pins: 1 }))
  }

  /** @param bytes - the part of the removed content that other versions still contain */
  lowerRemoved(owner: string, bytes: number): void {
    const removed = this.removed.get(owner)
    if (removed !== undefined) this.removed.set(owner, { ...removed, bytes: Math.max(0, removed.bytes - bytes) })
  }

  add(owner: string, name: Counter, by: number): void {
    const growth = this.byOwner.get(owner) ?? new Map<Counter, number>()
    increment(growth, name, by)
    this.byOwner.set(owner, growth)
  }

  addContent(owners: Iterable<string>, bytes: number | undefined, by: number): void {
    for (const owner of owners) {
      if (bytes === undefined) this.add(owner, 'inProgress', by)
      else this.add(owner, 'bytes', by * bytes)
    }
  }
}

function increment<K>(counts: Map<K, number>, key: K, by: number): void {
  const count = (counts.get(key) ?? 0) + by
  if (count === 0) counts.delete(key)
  else counts.set(key, count)
}

function toggle(key: string, by: number): Write {
  return by > 0 ? { type: 'put', key, value: EMPTY } : { type: 'del', key }
}

function bytesOf(size: Uint8Array | undefined): number | undefined {
  return SIZES.decode(SIZES.prefix, size)?.bytes
}

function readOwners(value: Uint8Array | undefined): Owners {
  return new Map(readJson<[string, number][]>(value, []))
}

function readRemovals(value: Uint8Array | undefined): Removals {
  return readJson<Removals>(value, []).filter(({ end }) => end > Date.now())
}

function addRemoved(a: Removed, b: Removed): Removed {
  return { bytes: a.bytes + b.bytes, pins: a.pins + b.pins }
}

function readJson<T>(value: Uint8Array | undefined, absent: T): T {
  return value === undefined ? absent : (JSON.parse(Buffer.from(value).toString()) as T)
}

function writeJson(key: string, value: object | undefined): Write {
  return value === undefined ? { type: 'del', key } : { type: 'put', key, value: Buffer.from(JSON.stringify(value)) }
}
