import { cidToText, PinTypeBits } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { GroupCommit, withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pMapIterable } from 'p-map'
import { CLUSTER_DAG_TIMEOUT, linksOf } from '../../../content/meta-pins.ts'
import type { MetaPinSources } from '../../../content/meta-pins.ts'
import { hasOwnShards, convertedPinsOf } from '../../../state/child-pin-metadata.ts'

/** The number of cluster DAGs that are read at the same time. */
const READS_AT_ONCE = 8

/** Maximum number of shards in the cached lists, at some 80 bytes each. */
const MAX_CACHED_SHARDS = 200_000

/** Milliseconds from the last search until the cache is cleared. */
const CACHE_TIME = 60_000

interface Search {
  /** Child pins by their CIDs as text. The search deletes those that a sharded pin needs. */
  readonly childPins: Map<string, CID>
  /** A sharded pin that is ignored. */
  readonly except: CID | undefined
  /** The CIDs of {@link ReleaseOptions.released}, as text. */
  readonly released: ReadonlySet<string>
  readonly hasUnlistedShards: boolean
}

/** A sharded pin that needs the child pins of a cluster DAG. */
interface Use {
  readonly rootPin: CID
  readonly isReplaced: boolean
}

export interface ReleaseOptions extends AbortOptions {
  /**
   * Converted pins whose replicas are confirmed. Any other converted pin still needs its former child pins.
   *
   * @default none
   */
  released?: readonly CID[] | undefined
}

export interface ExcludeOptions extends ReleaseOptions {
  /** A sharded pin that is ignored. */
  except?: CID
  /**
   * Set if there may be shards without their cluster DAG among the child pins. The cluster DAGs of erasure-coded pins
   * are read then as well.
   *
   * @default false
   */
  hasUnlistedShards?: boolean
}

/**
 * Finds the child pins that sharded pins share. Shards are named by their content, so sharded pins that begin alike
 * have some in common, and only their cluster DAGs show which.
 *
 * Searches that are requested at the same time share one scan of the pinset, and the searches of a burst read each
 * cluster DAG once.
 */
export class SharedShards {
  readonly #sources: MetaPinSources
  readonly #searches = new GroupCommit<Search>({
    commit: (searches) => this.#search(searches),
    sizeOf: () => 1,
    maxSize: Infinity,
    maxWaiting: Infinity
  })
  /** The cached list of shards of each cluster DAG. A list cannot change. */
  readonly #lists = new Map<string, readonly string[]>()
  #cachedShards = 0
  #timer: NodeJS.Timeout | undefined

  constructor(sources: MetaPinSources) {
    this.#sources = sources
  }

  /**
   * Deletes from a map the child pins that any sharded pin needs, at the time of the call or later.
   *
   * @param childPins - the child pins, by their CIDs as text
   * @throws ClusterError `ERR_IPFS` if the cluster DAG of another sharded pin cannot be read
   */
  async exclude(
    childPins: Map<string, CID>,
    { except, released = [], hasUnlistedShards = false, ...options }: ExcludeOptions
  ): Promise<void> {
    if (childPins.size === 0) return
    await this.#searches.add(
      { childPins, except, released: new Set(released.map(cidToText)), hasUnlistedShards },
      options
    )
  }

  async #search(searches: readonly Search[]): Promise<void> {
    const wanted = new Map<string, Search[]>()
    for (const search of searches) {
      for (const childPin of search.childPins.keys()) {
        const others = wanted.get(childPin)
        if (others === undefined) wanted.set(childPin, [search])
        else others.push(search)
      }
    }
    const readsAll = searches.some(({ hasUnlistedShards }) => hasUnlistedShards)
    clearTimeout(this.#timer)
    try {
      const pins = this.#sources.state.list({ types: PinTypeBits['meta-pin'] | PinTypeBits['clusterdag-pin'] })
      const clusterDags = pMapIterable(
        pins,
        async (pin) => {
          const uses = await this.#usesOf(pin)
          const clusterDag = pin.type === 'meta-pin' ? pin.reference : pin.cid
          const isUsed = clusterDag !== null && uses.length > 0
          return { uses, childPins: isUsed ? await this.#childPinsOf(clusterDag, wanted, readsAll) : [] }
        },
        { concurrency: READS_AT_ONCE }
      )
      for await (const { uses, childPins } of clusterDags) {
        for (const childPin of childPins) excludeChild(childPin, uses, wanted)
        if (searches.every((search) => search.childPins.size === 0)) return
      }
    } finally {
      this.#timer = setTimeout(() => this.#clearCache(), CACHE_TIME).unref()
    }
  }

  async #usesOf(pin: Pin): Promise<Use[]> {
    if (pin.type === 'meta-pin') return [{ rootPin: pin.cid, isReplaced: false }]
    const uses: Use[] = []
    for (const rootPin of convertedPinsOf(pin))
      if (await this.#sources.state.has(rootPin)) uses.push({ rootPin, isReplaced: true })
    return uses
  }

  /** Returns a cluster DAG and its shards; an empty list if none of them can be wanted. */
  async #childPinsOf(
    clusterDag: CID,
    wanted: ReadonlyMap<string, unknown>,
    readsAll: boolean
  ): Promise<readonly string[]> {
    const { state } = this.#sources
    const key = cidToText(clusterDag)
    const cached = this.#lists.get(key)
    if (cached !== undefined) return cached
    // A sharded pin with its own child pins can share its whole cluster DAG with others, but no single shards. Its list
    // is therefore skipped unless the cluster DAG is wanted.
    if (!readsAll && !wanted.has(key) && hasOwnShards(await state.get(clusterDag))) return []
    const options = { signal: withTimeout(CLUSTER_DAG_TIMEOUT) }
    const childPins = [clusterDag, ...(await linksOf(this.#sources, clusterDag, options))]
    let isComplete = true
    for (const link of childPins.slice(1)) {
      if (await state.has(link, options)) continue
      // The link lists shards on a second level, or is a shard that is being removed, whose block may be missing. A
      // failed read is therefore ignored, and the list is not cached.
      isComplete = false
      childPins.push(...(await linksOf(this.#sources, link, options).catch(() => [])))
    }
    const list = childPins.map(cidToText)
    if (isComplete) this.#cache(key, list)
    return list
  }

  #cache(clusterDag: string, list: readonly string[]): void {
    // Sharded pins with the same cluster DAG may be read at the same time, so the list may be cached already.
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

/** Deletes a child pin from the searches for which one of its uses counts. */
function excludeChild(childPin: string, uses: readonly Use[], wanted: Map<string, Search[]>): void {
  const searches = wanted.get(childPin)
  if (searches === undefined) return
  for (const { childPins, except, released } of searches) {
    const counts = ({ rootPin, isReplaced }: Use): boolean =>
      except?.equals(rootPin) !== true && !(isReplaced && released.has(cidToText(rootPin)))
    if (uses.some(counts)) childPins.delete(childPin)
  }
  // The searches that have dropped the child pin are forgotten. Otherwise, each other sharded pin with it would go
  // through them again, and there may be thousands.
  const open = searches.filter(({ childPins }) => childPins.has(childPin))
  wanted.set(childPin, open)
}
