import { compareText } from '@ipfs-cluster/api'
import type { Alias, AliasEvent, FollowFailure, PinRequest } from '@ipfs-cluster/api'
import { EventBus } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { FOLLOW_FAILURES, requestKey, REQUESTS } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import type { ClusterEvents } from '../../members/events.ts'
import { pinKey } from '../../state/codec/index.ts'
import { withUndeclaredKeys } from './former-writers.ts'
import { History } from './history.ts'
import { IpnsTable } from './ipns/table.ts'
import { fullName } from './names.ts'
import { Shares } from './shares.ts'
import { StoredRules } from './stored-rules.ts'
import { isLive, isVersion, newestFirst, versionId } from './version.ts'
import type { Version } from './version.ts'

/** Milliseconds between two checks whether the missing records have arrived. */
const RECHECK_INTERVAL = 100

/** This peer's view of the aliases by their full names, kept in memory. Emits `alias:changed`. */
export class AliasTable {
  /** Emits the name of an alias after its versions or its rules have changed. */
  readonly changes = new EventBus<{ change: string }>()
  readonly shares: Shares
  readonly rules: StoredRules
  readonly ipns: IpnsTable
  readonly #records: Records
  readonly #events: EventBus<ClusterEvents>
  readonly #histories = new Map<string, History>()
  /** Maps the pin key of each root to the name of one alias with a version of that root. */
  readonly #byRoot = new Map<string, string>()
  /** The version that readers get, by alias name. */
  readonly #published = new Map<string, Version>()
  readonly #unpublished = new Set<string>()
  readonly #loaded = Promise.withResolvers<void>()
  /** The requests that changed during loading. They are newer than the values that {@link start} reads. */
  #early: Set<string> | undefined = new Set()
  #recheck: NodeJS.Timeout | undefined

  constructor(records: Records, events: EventBus<ClusterEvents>) {
    this.shares = new Shares(records)
    this.ipns = new IpnsTable(records)
    this.rules = new StoredRules(records, (name) => {
      this.#set(name, this.history(name).versions)
      this.changes.emit('change', name)
    })
    this.#records = records
    this.#events = events
    records.events.on('change', ({ key, before, after }) => {
      const request = REQUESTS.decode(key, after)
      const subject = isVersion(request) ? request : REQUESTS.decode(key, before)
      if (!isVersion(subject)) return
      this.#early?.add(requestKey(subject))
      const name = this.#store(subject, request)
      this.#unpublished.add(name)
      // One commit can change several versions, so a microtask publishes the alias once for all of them.
      queueMicrotask(() => this.#publish(name))
      this.changes.emit('change', name)
    })
  }

  async start(): Promise<void> {
    await this.shares.start()
    await this.rules.start()
    await this.ipns.start()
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

  /** @param owner - selects the aliases of one owner; undefined for all aliases */
  names(owner?: string): string[] {
    return [...this.#histories.keys()].filter(
      (name) => owner === undefined || this.history(name).newest?.owner === owner
    )
  }

  /** Returns the history of an alias, which is empty if the alias does not exist. */
  history(name: string): History {
    return this.#histories.get(name) ?? new History()
  }

  /**
   * Returns the name of an alias that contains a version with this root. Can miss a root that several aliases have
   * used.
   */
  aliasWith(root: CID): string | undefined {
    return this.#byRoot.size === 0 ? undefined : this.#byRoot.get(pinKey(root))
  }

  /** Resolves when the aliases are loaded. The APIs and the gateway can receive requests before that. */
  loaded(): Promise<void> {
    return this.#loaded.promise
  }

  /** The CID of the current version. */
  async resolve(name: string): Promise<CID | undefined> {
    await this.#loaded.promise
    return this.#published.get(name)?.cid
  }

  /** True if a CID is a live version of an alias that is shared with a user. */
  isShared(cid: CID, user: string): boolean {
    const hasCid = (version: Version): boolean => isLive(version) && version.cid.equals(cid)
    return this.shares.aliasesOf(user).some((name) => this.history(name).versions.some(hasCid))
  }

  /**
   * Describes aliases, sorted by name. Skips those that do not exist.
   *
   * @param root - also skips those without a version that has this root
   */
  async describe(names?: readonly string[], root?: CID): Promise<Alias[]> {
    await this.#loaded.promise
    const isSelected = (name: string): boolean =>
      root === undefined || this.history(name).versions.some(({ cid }) => cid.equals(root))
    const sorted = (names ?? this.names()).filter(isSelected).sort(compareText)
    const failures = sorted.length === 0 ? [] : await this.#records.getMany(FOLLOW_FAILURES, sorted)
    return sorted.flatMap((name, i) => this.#describe(name, this.history(name), failures[i]) ?? [])
  }

  /**
   * Describes an alias with the given history instead of the stored one. Returns undefined if that history is empty.
   */
  async describeHistory(name: string, history: History): Promise<Alias | undefined> {
    return this.#describe(name, history, await this.#records.get(FOLLOW_FAILURES, name))
  }

  #describe(name: string, history: History, failure: FollowFailure | undefined): Alias | undefined {
    if (history.newest === undefined) return undefined
    const followError = failure?.version === versionId(history.newest) ? failure.error : ''
    const ipns = this.ipns.describe(name, history.current)
    const shares = this.shares.describe(name)
    const formerWriters = shares.formerWriters && withUndeclaredKeys(shares.formerWriters, history)
    return { name, ...history.describe(), ...shares, ...(formerWriters && { formerWriters }), followError, ipns }
  }

  /** @returns the full name of the alias */
  #store({ owner, id, alias, cid }: Version, value: PinRequest | undefined): string {
    const name = fullName({ owner, name: alias.name })
    const others = this.history(name).versions.filter((each) => each.id !== id)
    this.#set(name, isVersion(value) ? [value, ...others] : others)
    if (isVersion(value)) this.#byRoot.set(pinKey(cid), name)
    else if (this.aliasWith(cid) === name && !others.some((each) => each.cid.equals(cid)))
      this.#byRoot.delete(pinKey(cid))
    return name
  }

  #set(name: string, versions: readonly Version[]): void {
    if (versions.length === 0) this.#histories.delete(name)
    else this.#histories.set(name, new History(versions, this.rules.of(name)))
  }

  #publish(name: string): void {
    if (this.#early !== undefined || !this.#unpublished.has(name)) return
    const before = this.#published.get(name)
    const { current } = this.history(name)
    // Changes merge in any order, so the pruning of a version can arrive before its successor.
    const isRegression = before !== undefined && (current === undefined || newestFirst(current, before) > 0)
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
