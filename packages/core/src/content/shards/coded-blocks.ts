import * as dagPb from '@ipld/dag-pb'
import type { Pin } from '@ipfs-cluster/api'
import { abortable } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import type { Manifest } from '@ipfs-cluster/erasure'
import { GroupBlocks, LOCATE_TIMEOUT } from './group-blocks.ts'
import type { ShardsComponents } from './interface.ts'
import { readManifest } from './manifest.ts'
import type { ShardFinder } from './shard-finder.ts'

/** Maximum number of open groups. Files are read group by group. */
const MAX_OPEN_GROUPS = 2

export interface CodedContentComponents extends Pick<ShardsComponents, 'logger' | 'state' | 'ipfs'> {
  finder: ShardFinder
}

export interface CodedOptions extends AbortOptions {
  /**
   * Gets blocks by way of the own IPFS node where possible, instead of calls to other peers.
   *
   * @default false
   */
  usesNode?: boolean
}

/** Reads the blocks of one erasure-coded pin from its peers, and rebuilds lost ones. */
export class CodedBlocks {
  readonly #components: CodedContentComponents
  readonly #manifest: Manifest
  readonly #options: CodedOptions
  readonly #open = new Map<number, Promise<GroupBlocks>>()
  /** Index of the group that had the latest block. */
  #current = 0

  private constructor(components: CodedContentComponents, manifest: Manifest, options: CodedOptions) {
    this.#components = components
    this.#manifest = manifest
    this.#options = options
  }

  /**
   * @param root - CID of the pin
   * @param options - the signal aborts all reads
   * @returns undefined if the CID is not pinned in an erasure code
   * @throws ClusterError `ERR_CONTENT_UNAVAILABLE`, `ERR_BAD_ENCODING` if the manifest cannot be read
   */
  static async open(
    components: CodedContentComponents,
    root: CID,
    options: CodedOptions = {}
  ): Promise<CodedBlocks | undefined> {
    const pin = await findPin(components, root, options)
    const manifest = pin && (await readManifest(components.ipfs, pin, options))
    return manifest && new CodedBlocks(components, manifest, options)
  }

  /** True if all data shards are on peers that are up, so that IPFS nodes can read the pin without rebuilt blocks. */
  async isIntact(): Promise<boolean> {
    const { code, groups } = this.#manifest
    const shards = groups.flatMap((group) => [...group.slice(0, code.data), ...group.slice(-1)])
    return this.#components.finder.areAvailable(shards, { ...this.#options, timeout: LOCATE_TIMEOUT })
  }

  /**
   * Returns the verified bytes of a block.
   *
   * @returns undefined if the pin does not have the block
   * @throws ClusterError `ERR_SHARDS_LOST` if the block is lost and cannot be rebuilt
   */
  async getBlock(cid: CID, options: AbortOptions = {}): Promise<Uint8Array | undefined> {
    const { groups } = this.#manifest
    for (let i = 0; i < groups.length; i++) {
      const number = (this.#current + i) % groups.length
      const group = await abortable(this.#group(number), options)
      if (!group.has(cid)) continue
      this.#current = number
      return abortable(group.get(cid), options)
    }
    return undefined
  }

  async #group(number: number): Promise<GroupBlocks> {
    const { finder, logger, ipfs } = this.#components
    const { code, groups } = this.#manifest
    const { usesNode = false } = this.#options
    const components = { finder, log: logger.forComponent('shards'), ...(usesNode && { ipfs }) }
    const group =
      this.#open.get(number) ?? GroupBlocks.open(components, { code, shards: groups[number] ?? [] }, this.#options)
    this.#open.delete(number)
    this.#open.set(number, group)
    for (const old of [...this.#open.keys()].slice(0, -MAX_OPEN_GROUPS)) this.#open.delete(old)
    try {
      return await group
    } catch (err) {
      this.#open.delete(number)
      throw err
    }
  }
}

/** Finds the pin of a root. CIDv0 and the equivalent CIDv1 are both accepted. */
async function findPin({ state }: CodedContentComponents, root: CID, options: AbortOptions): Promise<Pin | undefined> {
  const pin = await state.get(root, options)
  const { code, digest } = root.multihash
  const hasVersions = root.code === dagPb.code && code === sha256.code && digest.length === 32
  return pin ?? (hasVersions ? state.get(root.version === 0 ? root.toV1() : root.toV0(), options) : undefined)
}
