import { compareText } from '@ipfs-cluster/api'
import type { Alias, AliasEvent, PinRequest } from '@ipfs-cluster/api'
import { EventBus } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { FOLLOW_FAILURES, requestKey, REQUESTS } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import type { ClusterEvents } from '../../members/events.ts'
import { History, isVersion, versionId } from './history.ts'
import type { Version } from './history.ts'
import { fullName } from './names.ts'
import { Shares } from './shares.ts'

/** Milliseconds between two checks whether the missing records have arrived. */
const RECHECK_INTERVAL = 100

/** This peer's view of the aliases by their full names, kept in memory. Emits `alias:changed`. */
export class AliasTable {
  /** Emits the name of an alias after its versions have changed. */
  readonly changes = new EventBus<{ change: string }>()
  readonly shares: Shares
  readonly #records: Records
  readonly #events: EventBus<ClusterEvents>
  readonly #histories = new Map<string, History>()
  /** The versions that readers get. */
  readonly #published = new Map<string, Version>()
  readonly #unpublished = new Set<string>()
  readonly #loaded = Promise.withResolvers<void>()
  /** Requests that have changed before the end of loading, and are newer than those that it has read. */
  #early: Set<string> | undefined = new Set()
  #recheck: NodeJS.Timeout | undefined

  constructor(records: Records, events: EventBus<ClusterEvents>) {
    this.shares = new Shares(records)
    this.#records = records
    this.#events = events
    records.events.on('change', ({ key, before, after }) => {
      const request = REQUESTS.decode(key, after)
      // The trash can restore a pruned version as a plain request, and both changes can be merged at once.
      const subject = isVersion(request) ? request : REQUESTS.decode(key, before)
      if (!isVersion(subject)) return
      this.#early?.add(requestKey(subject))
      const name = this.#store(subject, request)
      this.#unpublished.add(name)
      // One commit can change several versions.
      queueMicrotask(() => this.#publish(name))
      this.changes.emit('change', name)
    })
  }

  async start(): Promise<void> {
    await this.shares.start()
    for (const request of await this.#records.getMany(REQUESTS, await this.#records.index.aliasVersions()))
      if (isVersion(request) && this.#early?.has(requestKey(request)) !== true) this.#store(request, request)
    for (const [name, { current }] of this.#histories) if (current !== undefined) this.#published.set(name, current)
    this.#early = undefined
    this.#unpublished.clear()
    this.#loaded.resolve()
  }

  stop(): void {
    clearTimeout(this.#recheck)
  }

  /** @param owner - undefined for all */
  names(owner?: string): string[] {
    return [...this.#histories.keys()].filter(
      (name) => owner === undefined || this.history(name).newest?.owner === owner
    )
  }

  /** Empty if the alias does not exist. */
  history(name: string): History {
    return this.#histories.get(name) ?? new History()
  }

  /** Waits for the start, because the gateway can receive requests before it. */
  async resolve(name: string): Promise<CID | undefined> {
    await this.#loaded.promise
    return this.#published.get(name)?.cid
  }

  /** True if a CID is a live version of an alias that is shared with a user. */
  isShared(cid: CID, user: string): boolean {
    const hasCid = (version: Version): boolean => version.failure === '' && version.cid.equals(cid)
    return this.shares.aliasesOf(user).some((name) => this.history(name).versions.some(hasCid))
  }

  /** Describes aliases, sorted by name. Skips those that do not exist. */
  async describe(names?: readonly string[]): Promise<Alias[]> {
    await this.#loaded.promise
    const sorted = (names ?? this.names()).toSorted(compareText)
    const failures = sorted.length === 0 ? [] : await this.#records.getMany(FOLLOW_FAILURES, sorted)
    return sorted.flatMap((name, i) => {
      const [history, failure] = [this.history(name), failures[i]]
      if (history.newest === undefined) return []
      const followError = failure?.version === versionId(history.newest) ? failure.error : ''
      return { name, ...history.describe(), ...this.shares.describe(name), followError }
    })
  }

  /** @returns the full name of the alias */
  #store({ owner, id, alias }: Version, value: PinRequest | undefined): string {
    const name = fullName({ owner, name: alias.name })
    const history = this.history(name).with(id, isVersion(value) ? value : undefined)
    if (history.newest === undefined) this.#histories.delete(name)
    else this.#histories.set(name, history)
    return name
  }

  #publish(name: string): void {
    if (this.#early !== undefined || !this.#unpublished.has(name)) return
    const [before, { current }] = [this.#published.get(name), this.history(name)]
    // Changes merge in any order, so the pruning of a version can arrive before its successor.
    const isRegression = (current?.alias.number ?? 0) < (before?.alias.number ?? 0)
    if (isRegression && !this.#records.isComplete && !this.#records.isStalled) return this.#publishLater()
    this.#unpublished.delete(name)
    if (current === undefined) this.#published.delete(name)
    else this.#published.set(name, current)
    const event: AliasEvent = { name, version: current && versionId(current), cid: current?.cid }
    if (current?.id !== before?.id) this.#events.emit('alias:changed', event)
  }

  #publishLater(): void {
    this.#recheck ??= setTimeout(() => {
      this.#recheck = undefined
      for (const name of this.#unpublished) this.#publish(name)
    }, RECHECK_INTERVAL).unref()
  }
}
