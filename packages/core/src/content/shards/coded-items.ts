import { PinTypeBits } from '@ipfs-cluster/api'
import type { CodedItemInfo, Pin, ShardPlaceInfo } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pMapIterable } from 'p-map'
import { pinKey } from '../../state/codec/index.ts'
import type { Holders } from '../replicas/index.ts'
import { isCodedItem, promisedTolerance } from '../../state/index.ts'
import type { ListOptions, PinState } from '../../state/interface.ts'
import type { ShardsComponents } from './interface.ts'
import { readManifest } from './manifest.ts'
import type { ItemCondition, ItemLayout, KeyedShard } from './shard-health.ts'
import { assessItem } from './shard-health.ts'

/** Number of items that are read at the same time. */
const READS_AT_ONCE = 16

export interface PinnedShard extends KeyedShard {
  readonly cid: CID
  /** Undefined if the shard is not pinned, and so is lost. */
  readonly pin: Pin | undefined
}

export interface CodedItem extends ItemLayout {
  readonly info: Omit<CodedItemInfo, keyof ItemCondition>
  /** Shards of each group: data, parity, and last the index shard. */
  readonly groups: readonly (readonly PinnedShard[])[]
}

/** A shard with its position in the item. */
export interface PlacedShard extends ShardPlaceInfo {
  readonly pinned: PinnedShard
}

/** Yields all shards of an item, group by group. */
export function* placedShards({ groups }: CodedItem): Generator<PlacedShard, void, undefined> {
  for (const [group, shards] of groups.entries()) {
    for (const [index, pinned] of shards.entries()) yield { shard: pinned.cid, group, index, pinned }
  }
}

export interface CodedItemsComponents extends Pick<ShardsComponents, 'ipfs'> {
  state: Pick<PinState, 'get' | 'list'>
}

/** Reads erasure-coded items from the pinset. Calls no other peer. */
export class CodedItems {
  readonly #components: CodedItemsComponents

  constructor(components: CodedItemsComponents) {
    this.#components = components
  }

  /** Lists the items with their state. */
  async *list(holders: Holders, options: ListOptions = {}): AsyncGenerator<CodedItemInfo, void, undefined> {
    const pins = this.#components.state.list({ ...options, types: PinTypeBits['meta-pin'] })
    for await (const info of pMapIterable(pins, (pin) => this.#infoOf(pin, holders, options), {
      concurrency: READS_AT_ONCE
    })) {
      if (info !== undefined) yield info
    }
  }

  /**
   * @returns undefined if the pin is not that of an erasure-coded item
   * @throws ClusterError `ERR_CONTENT_UNAVAILABLE`, `ERR_BAD_ENCODING` if the manifest cannot be read
   */
  async read(item: Pin, options: AbortOptions): Promise<CodedItem | undefined> {
    const { state, ipfs } = this.#components
    const manifest = isCodedItem(item) ? await readManifest(ipfs, item, options) : undefined
    if (manifest === undefined) return undefined
    const { code } = manifest
    const pinnedShard = async (cid: CID): Promise<PinnedShard> => ({
      cid,
      key: pinKey(cid),
      pin: await state.get(cid, options)
    })
    const groups = await Promise.all(manifest.groups.map((cids) => Promise.all(cids.map(pinnedShard))))
    const data = groups.flatMap((shards) => shards.slice(0, code.data))
    const size = data.reduce((sum, { pin }) => sum + (pin?.shardSize ?? 0), 0)
    const shard = groups.flat().find(({ pin }) => pin !== undefined)?.pin
    const promisedPeers = (shard && promisedTolerance(shard)) ?? code.parity
    return { info: { cid: item.cid, name: item.name, ...code, size, promisedPeers }, code, promisedPeers, groups }
  }

  async #infoOf(pin: Pin, holders: Holders, options: AbortOptions): Promise<CodedItemInfo | undefined> {
    try {
      const item = await this.read(pin, options)
      if (item === undefined) return undefined
      const { margin, toleratedPeers, state } = assessItem(item, holders)
      return { ...item.info, margin, toleratedPeers, state }
    } catch {
      options.signal?.throwIfAborted()
      const unknown = { data: 0, parity: 0, size: 0, margin: 0, toleratedPeers: 0, promisedPeers: 0 }
      return { cid: pin.cid, name: pin.name, ...unknown, state: 'unknown' }
    }
  }
}
