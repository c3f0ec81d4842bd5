import type { RemovedVersion } from '@ipfs-cluster/api'
import { KeyedQueue } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pMap from 'p-map'
import type { Denials } from '../../access/denylist/index.ts'
import { RELEASES, REMOVED_VERSIONS, removedVersionKey } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import { pinKey } from '../../state/codec/index.ts'
import type { PinState } from '../../state/index.ts'
import { fullName } from '../aliases/index.ts'
import type { Aliases, AliasName, AliasTable } from '../aliases/index.ts'
import { lacks, mergeNotices, NOT_RESTORED } from '../aliases/merge.ts'
import { isLive, isVersion } from '../aliases/version.ts'
import type { Version } from '../aliases/version.ts'
import type { Pinning } from '../pin/pinning.ts'
import type { PinRequests } from '../requests/index.ts'
import type { Owners } from './owners.ts'
import type { Trashed, TrashedContent } from './trashed-content.ts'

/** The number of versions whose content is looked up or pinned at once. */
const CONCURRENCY = 8

export interface TrashedVersionsComponents {
  state: Pick<PinState, 'has'>
  records: Records
  table: Pick<AliasTable, 'history'>
  aliases: Pick<Aliases, 'restore'>
  content: TrashedContent
  denials: Pick<Denials, 'denies'>
  pinning: Pick<Pinning, 'pinRequested'>
  requests: Pick<PinRequests, 'exclusively'>
  owners: Pick<Owners, 'exist'>
}

/** A version with its content: still pinned, in the trash, or neither. */
interface Found {
  readonly version: Version
  readonly content: 'pinned' | Trashed | undefined
}

/**
 * The versions of aliases in the trash. They always return as versions. An alias that was removed as a whole returns as
 * a whole, whichever of its CIDs is restored.
 */
export class TrashedVersions {
  readonly #components: TrashedVersionsComponents
  readonly #byAlias = new KeyedQueue<string>()

  constructor(components: TrashedVersionsComponents) {
    this.#components = components
  }

  /**
   * The records of the versions that their owners have removed, sorted by pin key.
   *
   * @param cid - undefined for all CIDs
   */
  async *removed(cid: CID | undefined, options: AbortOptions): AsyncGenerator<RemovedVersion, undefined> {
    const { records } = this.#components
    for await (const ids of records.index.removedVersions(cid && pinKey(cid), options))
      yield* (await records.getMany(REMOVED_VERSIONS, ids)).filter((removed) => removed !== undefined)
  }

  /** False if a version has returned, or has never left. */
  isMissing(version: Version): boolean {
    return lacks(this.#components.table.history(fullName(aliasOf(version))), version)
  }

  /**
   * Deletes the records, so that content which stays for other owners leaves the trash too.
   *
   * @param cid - undefined for all CIDs
   */
  async forget(cid: CID | undefined, options: AbortOptions): Promise<void> {
    const { records } = this.#components
    for await (const ids of records.index.removedVersions(cid && pinKey(cid), options))
      await records.change(ids.map((id) => REMOVED_VERSIONS.delete(id)))
  }

  /**
   * Merges a version into its alias, together with the versions that were removed with it.
   *
   * @returns notices for the caller
   * @throws ClusterError `ERR_QUOTA` if a quota would be exceeded
   */
  restore(version: Version, options: AbortOptions & { checksQuota: boolean }): Promise<string[]> {
    const alias = aliasOf(version)
    return this.#byAlias.run(fullName(alias), async () => {
      if (!this.isMissing(version)) return []
      const removals = await this.#removalsOf(alias, options)
      const own = removals.find((removal) => removal.some((each) => each.version.id === version.id))
      // The alias gets its last current version back, regardless of the order of the restores.
      const last = this.#components.table.history(fullName(alias)).newest === undefined ? removals.at(-1) : undefined
      const notices = last === undefined || last === own ? [] : await this.#merge(alias, last, options)
      return [...notices, ...(await this.#merge(alias, own ?? [{ version }], options))]
    })
  }

  /** The removals of a whole alias, oldest first, each with its versions. */
  async #removalsOf({ owner, name }: AliasName, { signal }: AbortOptions): Promise<RemovedVersion[][]> {
    const prefix = removedVersionKey({ owner, alias: { name }, id: '' })
    const batches = await Array.fromAsync(this.#components.records.list(REMOVED_VERSIONS, { prefix, signal }))
    const removed = batches.flat().flatMap(([, each]) => (each.rules === undefined ? [] : each))
    const numberOf = (removal: RemovedVersion[]): number =>
      Math.max(...removal.map(({ version }) => version.alias?.number ?? 0))
    return [...Map.groupBy(removed, ({ at }) => at.toString()).values()].sort((a, b) => numberOf(a) - numberOf(b))
  }

  async #merge(
    alias: AliasName,
    removal: readonly Pick<RemovedVersion, 'version' | 'rules'>[],
    { checksQuota, ...options }: AbortOptions & { checksQuota: boolean }
  ): Promise<string[]> {
    const { aliases, records } = this.#components
    const versions = removal.map(({ version }) => version).filter(isVersion)
    const find = async (version: Version): Promise<Found> => ({ version, content: await this.#find(version, options) })
    const found = await pMap(versions, find, { concurrency: CONCURRENCY })
    const available = found.filter(({ content }) => content !== undefined)
    if (available.length === 0) return []
    const saved = found.map(({ version, content }) => ({
      ...version,
      failure: content ? '' : version.failure || NOT_RESTORED
    }))
    const sizes = new Map(
      available.flatMap(({ version, content }) =>
        typeof content === 'object' && content.bytes ? [[pinKey(version.cid), content.bytes]] : []
      )
    )
    const ids = available.map(({ version }) => removedVersionKey(version))
    const undone = await this.#removalTimes(ids)
    // The versions come first, because a live request gets its pin from the trash even after a crash.
    const merged = await aliases.restore(
      alias,
      { versions: saved, rules: removal[0]?.rules },
      { ...options, sizes, checksQuota }
    )
    await pMap(available, (each) => this.#repin(each, options), { concurrency: CONCURRENCY })
    // Pinning can wait for other peers, and a removal of the alias meanwhile needs its own records for an undo.
    const latest = await this.#removalTimes(ids)
    await records.change(ids.filter((_, i) => latest[i] === undone[i]).map((id) => REMOVED_VERSIONS.delete(id)))
    const lost = found.filter(({ version, content }) => isLive(version) && content === undefined).length
    const name = fullName(alias)
    const notices = mergeNotices(name, merged)
    if (lost === 0) return notices
    return [
      `the content of ${lost} of the ${versions.length} versions of ${name} is denied, purged, or on peers that are down`,
      ...notices
    ]
  }

  /** Returns the times of the records of removed versions as text; undefined for an ID without a record. */
  async #removalTimes(ids: readonly string[]): Promise<(string | undefined)[]> {
    return (await this.#components.records.getMany(REMOVED_VERSIONS, ids)).map((removed) => removed?.at.toString())
  }

  async #find(version: Version, options: AbortOptions): Promise<Found['content']> {
    const { state, denials, content } = this.#components
    if (!isLive(version) || (await denials.denies(version.cid))) return undefined
    if (await state.has(version.cid, options)) return 'pinned'
    return content.find(version.cid, options).catch(() => void options.signal?.throwIfAborted())
  }

  #repin({ version: { cid, id }, content: found }: Found, options: AbortOptions): Promise<void> {
    const { records, requests, content, pinning, owners } = this.#components
    const key = pinKey(cid)
    return requests.exclusively(key, async () => {
      // Another peer may have removed the version again, so the content is pinned only if it still has an owner.
      if (!(await owners.exist(key))) return
      if (typeof found === 'object') await content.putRequested(found)
      await pinning.pinRequested(cid, options)
      const release = await records.get(RELEASES, key)
      const others = release?.requests?.filter((each) => each.id !== id) ?? []
      if (release !== undefined)
        await records.change([
          others.length > 0 ? RELEASES.put(key, { ...release, requests: others }) : RELEASES.delete(key)
        ])
    })
  }
}

function aliasOf({ owner, alias }: Version): AliasName {
  return { owner, name: alias.name }
}
