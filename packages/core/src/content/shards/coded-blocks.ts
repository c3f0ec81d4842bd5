import * as dagPb from '@ipld/dag-pb'
import type { Pin } from '@ipfs-cluster/api'
import { abortable } from '@ipfs-cluster/runtime'
import type { AbortOptions, WaitOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import { blockKey } from '@ipfs-cluster/dag'
import { GroupFilter } from '@ipfs-cluster/erasure'
import type { Manifest } from '@ipfs-cluster/erasure'
import { blockCaches, findGroup, GroupBlocks, LOCATE_TIMEOUT } from './group-blocks.ts'
import type { ListedGroup } from './group-blocks.ts'
import type { ShardsComponents } from './interface.ts'
import { readManifest } from './manifest.ts'
import type { ShardFinder } from './shard-finder.ts'

/** Maximum number of groups whose shards a reader has located. Each keeps its layout, about 1 MB, in memory. */
const MAX_OPEN_GROUPS = 12

export interface CodedContentComponents extends Pick<ShardsComponents, 'logger' | 'state' | 'ipfs'> {
  finder: ShardFinder
}

export interface CodedOptions extends WaitOptions {
  /**
   * Gets blocks through the local IPFS node where possible, instead of calling other peers.
   *
   * @default false
   */
  usesNode?: boolean
}

export interface SearchOptions extends AbortOptions {
  /** Called after each group that was searched without finding the block. */
  onProgress?: () => void
}

/** Reads the blocks of one erasure-coded pin from its peers, and rebuilds lost ones. */
export class CodedBlocks {
  readonly #components: CodedContentComponents
  readonly #manifest: Manifest
  readonly #manifestKey: string
  readonly #options: CodedOptions
  /** The open groups by number, the most recently used last. */
  readonly #open = new Map<number, Promise<GroupBlocks>>()
  readonly #caches = blockCaches()
  /** The number of the group that was read last. Starts at the last group, which contains the root of an added DAG. */
  #current: number

  private constructor(components: CodedContentComponents, cid: CID, manifest: Manifest, options: CodedOptions) {
    this.#components = components
    this.#manifest = manifest
    this.#manifestKey = blockKey(cid)
    this.#options = options
    this.#current = manifest.groups.length - 1
  }

  /**
   * @param root - CID of the pin
   * @param options - the signal aborts all reads
   * @returns undefined if the CID is not pinned in an erasure code
   * @throws ClusterError `ERR_CONTENT_UNAVAILABLE` if the manifest cannot be read, `ERR_BAD_ENCODING` if it is invalid
   */
  static async open(
    components: CodedContentComponents,
    root: CID,
    options: CodedOptions = {}
  ): Promise<CodedBlocks | undefined> {
    const pin = await findPin(components, root, options)
    if (pin?.type !== 'meta-pin' || pin.reference === null) return undefined
    const { finder, ipfs } = components
    const manifest = await finder.cache.manifest(pin.reference, (each) => readManifest(ipfs, pin, each), options)
    return manifest && new CodedBlocks(components, pin.reference, manifest, options)
  }

  /** True if all data shards are on peers that are up, so that IPFS nodes can read the pin without rebuilt blocks. */
  async isIntact(): Promise<boolean> {
    const { code, groups } = this.#manifest
    const shards = groups.values().flatMap((group) => [...group.slice(0, code.data), ...group.slice(-1)])
    return this.#components.finder.areAvailable(this.#manifestKey, shards, {
      ...this.#options,
      timeout: LOCATE_TIMEOUT
    })
  }

  /**
   * Returns the verified bytes of a block.
   *
   * @returns undefined if the pin does not contain the block
   * @throws ClusterError `ERR_SHARDS_LOST` if the block is lost and cannot be rebuilt
   */
  async getBlock(cid: CID, { onProgress, ...options }: SearchOptions = {}): Promise<Uint8Array | undefined> {
    let failure: { err: unknown } | undefined
    for (const number of this.#candidates(cid)) {
      try {
        const data = await abortable(this.#getFrom(number, cid), options)
        if (data !== undefined) return data
      } catch (err) {
        options.signal?.throwIfAborted()
        // A lost group must not hide the blocks of the others, so its error is thrown only if none has the block.
        failure ??= { err }
      }
      onProgress?.()
    }
    if (failure !== undefined) throw failure.err
    return undefined
  }

  /**
   * Yields the groups whose filters match a block, then the groups without a filter. Both passes begin with the current
   * group.
   */
  *#candidates({ multihash }: CID): Generator<number, void, void> {
    const key = GroupFilter.keyOf(multihash.bytes)
    const count = this.#manifest.groups.length
    const start = this.#current
    const unknown: number[] = []
    for (let i = 0; i < count; i++) {
      const number = (start + i) % count
      const filter = this.#filterOf(number)
      if (filter === undefined) unknown.push(number)
      else if (filter.mayHave(key)) yield number
    }
    // Another reader can have read a group meanwhile, so the filters are checked again.
    for (const number of unknown) if (this.#filterOf(number)?.mayHave(key) !== false) yield number
  }

  async #getFrom(number: number, cid: CID): Promise<Uint8Array | undefined> {
    // A search needs only the lists of a group, so the group is opened only if they contain the block.
    if (!this.#open.has(number) && this.#filterOf(number) === undefined) {
      const { finder } = this.#components
      const listed = this.#listed(number)
      const found = await findGroup(finder, listed, this.#options)
      const layout = await found.layout(this.#options)
      if (layout.rankOf(cid) === undefined) return void finder.cache.dropLayout(listed.indexShard)
    }
    const group = this.#open.get(number) ?? this.#openGroup(number)
    this.#open.delete(number)
    this.#open.set(number, group)
    for (const old of [...this.#open.keys()].slice(0, -MAX_OPEN_GROUPS)) this.#open.delete(old)
    this.#current = number
    return (await group).get(cid)
  }

  async #openGroup(number: number): Promise<GroupBlocks> {
    const { finder, logger, ipfs } = this.#components
    const { usesNode = false } = this.#options
    const components = { finder, log: logger.forComponent('shards'), caches: this.#caches, ...(usesNode && { ipfs }) }
    try {
      const found = await findGroup(finder, this.#listed(number), this.#options)
      return await GroupBlocks.open(components, found, this.#options)
    } catch (err) {
      this.#open.delete(number)
      throw err
    }
  }

  #filterOf(number: number): GroupFilter | undefined {
    return this.#components.finder.cache.filter(this.#listed(number).indexShard)
  }

  #listed(number: number): ListedGroup {
    const { code, groups } = this.#manifest
    const shards = groups[number] ?? []
    const indexShard = shards.at(-1)
    if (indexShard === undefined) throw new RangeError(`the pin has no group ${number}`)
    return { code, shards: shards.slice(0, -1), indexShard }
  }
}

/** Finds the pin of a root. CIDv0 and the equivalent CIDv1 are both accepted. */
async function findPin({ state }: CodedContentComponents, root: CID, options: AbortOptions): Promise<Pin | undefined> {
  const pin = await state.get(root, options)
  const { code, digest } = root.multihash
  const hasVersions = root.code === dagPb.code && code === sha256.code && digest.length === 32
  return pin ?? (hasVersions ? state.get(root.version === 0 ? root.toV1() : root.toV0(), options) : undefined)
}
