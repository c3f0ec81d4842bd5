import { cidToText, PinTypeBits } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { GroupCommit, withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pMapIterable } from 'p-map'
import { hasOwnParts, replacedItemsOf } from '../../adder/sharding/part-marks.ts'
import { CLUSTER_DAG_TIMEOUT } from '../defaults.ts'
import type { MetaPinSources } from './meta-pins.ts'
import { linksOf } from './meta-pins.ts'

/** Cluster DAGs that are read at the same time. */
const READS_AT_ONCE = 8

/** Maximum number of shards in the cached lists, at some 80 bytes each. */
const MAX_CACHED_SHARDS = 200_000

/** Milliseconds from the last search until the cache is cleared. */
const CACHE_TIME = 60_000

interface Search {
  /** Parts by their CIDs as text. The search deletes those that an item needs. */
  readonly parts: Map<string, CID>
  /** An item that is ignored. */
  readonly except: CID | undefined
  /** CIDs as text. */
  readonly released: ReadonlySet<string>
  readonly hasLooseShards: boolean
}

/** A pinned item that needs the parts of a cluster DAG. */
interface Use {
  readonly item: CID
  readonly isReplaced: boolean
}

export interface ReleaseOptions extends AbortOptions {
  /**
   * Items whose current form is confirmed. Any other item still needs the parts of its replaced forms.
   *
   * @default none
   */
  released?: readonly CID[] | undefined
}

export interface ExcludeOptions extends ReleaseOptions {
  /** An item that is ignored. */
  except?: CID
  /**
   * Set if there may be shards without their cluster DAG among the parts. The cluster DAGs of erasure-coded items are read
   * then as well.
   *
   * @default false
   */
  hasLooseShards?: boolean
}

/**
 * Finds the parts that pinned items share. Shards are named by their content, so items that begin alike have some in
 * common, and only their cluster DAGs tell which.
 *
 * Searches that are requested at the same time share one scan of the pinset, and those of a burst read each cluster
 * DAG once.
 */
export class SharedParts {
  readonly #sources: MetaPinSources
  readonly #searches = new GroupCommit<Search>({
    commit: (searches) => this.#search(searches),
    sizeOf: () => 1,
    maxSize: Infinity,
    maxWaiting: Infinity
  })
  /** Cluster DAGs with their shards. They cannot change. */
  readonly #lists = new Map<string, readonly string[]>()
  #cachedShards = 0
  #timer: NodeJS.Timeout | undefined

  constructor(sources: MetaPinSources) {
    this.#sources = sources
  }

  /**
   * Deletes from a map the parts that any pinned item needs, at the time of the call or later.
   *
   * @param parts - by their CIDs as text
   * @throws ClusterError `ERR_IPFS` if the cluster DAG of another item cannot be read
   */
  async exclude(
    parts: Map<string, CID>,
    { except, released = [], hasLooseShards = false, ...options }: ExcludeOptions
  ): Promise<void> {
    if (parts.size === 0) return
    await this.#searches.add({ parts, except, released: new Set(released.map(cidToText)), hasLooseShards }, options)
  }

  async #search(searches: readonly Search[]): Promise<void> {
    const wanted = new Map<string, Search[]>()
    for (const search of searches) {
      for (const part of search.parts.keys()) {
        const others = wanted.get(part)
        if (others === undefined) wanted.set(part, [search])
        else others.push(search)
      }
    }
    const readsAll = searches.some(({ hasLooseShards }) => hasLooseShards)
    clearTimeout(this.#timer)
    try {
      const pins = this.#sources.state.list({ types: PinTypeBits['meta-pin'] | PinTypeBits['clusterdag-pin'] })
      const forms = pMapIterable(
        pins,
        async (pin) => {
          const uses = await this.#usesOf(pin)
          const clusterDag = pin.type === 'meta-pin' ? pin.reference : pin.cid
          const isUsed = clusterDag !== null && uses.length > 0
          return { uses, parts: isUsed ? await this.#partsOf(clusterDag, wanted, readsAll) : [] }
        },
        { concurrency: READS_AT_ONCE }
      )
      for await (const { uses, parts } of forms) {
        for (const part of parts) excludePart(part, uses, wanted)
        if (searches.every((search) => search.parts.size === 0)) return
      }
    } finally {
      this.#timer = setTimeout(() => this.#clearCache(), CACHE_TIME).unref()
    }
  }

  async #usesOf(pin: Pin): Promise<Use[]> {
    if (pin.type === 'meta-pin') return [{ item: pin.cid, isReplaced: false }]
    const uses: Use[] = []
    for (const item of replacedItemsOf(pin))
      if (await this.#sources.state.has(item)) uses.push({ item, isReplaced: true })
    return uses
  }

  /** Returns a cluster DAG and its shards; an empty list if none of them can be wanted. */
  async #partsOf(clusterDag: CID, wanted: ReadonlyMap<string, unknown>, readsAll: boolean): Promise<readonly string[]> {
    const { state } = this.#sources
    const key = cidToText(clusterDag)
    const cached = this.#lists.get(key)
    if (cached !== undefined) return cached
    // An item with its own parts can share its whole cluster DAG with others, but no single shards.
    if (!readsAll && !wanted.has(key) && hasOwnParts(await state.get(clusterDag))) return []
    const options = { signal: withTimeout(CLUSTER_DAG_TIMEOUT) }
    const parts = [clusterDag, ...(await linksOf(this.#sources, clusterDag, options))]
    let isComplete = true
    for (const link of parts.slice(1)) {
      if (await state.has(link, options)) continue
      // It lists shards on a second level, or is a shard that is being removed, whose block may be gone.
      isComplete = false
      parts.push(...(await linksOf(this.#sources, link, options).catch(() => [])))
    }
    const list = parts.map(cidToText)
    if (isComplete) this.#cache(key, list)
    return list
  }

  #cache(clusterDag: string, list: readonly string[]): void {
    // Items with the same cluster DAG may be read at the same time.
    if (this.#lists.has(clusterDag)) return
    if (this.#cachedShards + list.length > MAX_CACHED_SHARDS) this.#clearCache()
    this.#lists.set(clusterDag, list)
    this.#cachedShards += list.length
  }

  #clearCache(): void {
    this.#lists.clear()
    this.#cachedShards = 0
  }
}

/** Deletes a part from the searches for which one of its uses counts. */
function excludePart(part: string, uses: readonly Use[], wanted: Map<string, Search[]>): void {
  const searches = wanted.get(part)
  if (searches === undefined) return
  for (const { parts, except, released } of searches) {
    const counts = ({ item, isReplaced }: Use): boolean =>
      except?.equals(item) !== true && !(isReplaced && released.has(cidToText(item)))
    if (uses.some(counts)) parts.delete(part)
  }
  // Thousands of searches may want a part, and each other item with it would go through them again.
  const open = searches.filter(({ parts }) => parts.has(part))
  wanted.set(part, open)
}
