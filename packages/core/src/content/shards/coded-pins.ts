import { controlOf, PinTypeBits } from '@ipfs-cluster/api'
import type { CodedPinInfo, Pin, ShardPlaceInfo } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pMapIterable } from 'p-map'
import { pinKey } from '../../state/codec/index.ts'
import { isCodedPin } from '../../state/index.ts'
import type { ListOptions, PinState } from '../../state/interface.ts'
import type { Holders } from '../replicas/index.ts'
import type { ShardsComponents } from './interface.ts'
import { readManifest } from './manifest.ts'
import { assessCodedPin } from './shard-health.ts'
import type { CodedCondition, CodedLayout, KeyedShard } from './shard-health.ts'

/** Number of pins that are read at the same time. */
const READS_AT_ONCE = 16

export interface PinnedShard extends KeyedShard {
  readonly cid: CID
  /** The pin of the shard. Undefined if the shard is not pinned, and so is lost. */
  readonly pin: Pin | undefined
}

export interface CodedPin extends CodedLayout {
  readonly info: Omit<CodedPinInfo, keyof CodedCondition>
  /** Shards of each group: data, parity, and last the index shard. */
  readonly groups: readonly (readonly PinnedShard[])[]
}

/** A shard with its position in the pin. */
export interface PlacedShard extends ShardPlaceInfo {
  readonly pinned: PinnedShard
}

/** Yields all shards of a pin, group by group. */
export function* placedShards({ groups }: CodedPin): Generator<PlacedShard, void, undefined> {
  for (const [group, shards] of groups.entries()) {
    for (const [index, pinned] of shards.entries()) yield { shard: pinned.cid, group, index, pinned }
  }
}

export interface CodedPinsComponents extends Pick<ShardsComponents, 'ipfs'> {
  state: Pick<PinState, 'get' | 'list'>
}

/** Reads erasure-coded pins from the pinset. Calls no other peer. */
export class CodedPins {
  readonly #components: CodedPinsComponents

  constructor(components: CodedPinsComponents) {
    this.#components = components
  }

  /** Lists the pins with their state. */
  async *list(holders: Holders, options: ListOptions = {}): AsyncGenerator<CodedPinInfo, void, undefined> {
    const pins = this.#components.state.list({ ...options, types: PinTypeBits['meta-pin'] })
    for await (const info of pMapIterable(pins, (pin) => this.#infoOf(pin, holders, options), {
      concurrency: READS_AT_ONCE
    })) {
      if (info !== undefined) yield info
    }
  }

  /**
   * @returns undefined if the pin is not erasure-coded
   * @throws ClusterError `ERR_CONTENT_UNAVAILABLE` if the manifest cannot be read, `ERR_BAD_ENCODING` if it is invalid
   */
  async read(codedPin: Pin, options: AbortOptions): Promise<CodedPin | undefined> {
    const { state, ipfs } = this.#components
    const manifest = isCodedPin(codedPin) ? await readManifest(ipfs, codedPin, options) : undefined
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
    const promisedPeers = controlOf(shard).tolerance ?? code.parity
    return {
      info: { cid: codedPin.cid, name: codedPin.name, ...code, size, promisedPeers },
      code,
      promisedPeers,
      groups
    }
  }

  async #infoOf(pin: Pin, holders: Holders, options: AbortOptions): Promise<CodedPinInfo | undefined> {
    try {
      const codedPin = await this.read(pin, options)
      if (codedPin === undefined) return undefined
      const { margin, toleratedPeers, state } = assessCodedPin(codedPin, holders)
      return { ...codedPin.info, margin, toleratedPeers, state }
    } catch {
      options.signal?.throwIfAborted()
      const unknown = { data: 0, parity: 0, size: 0, margin: 0, toleratedPeers: 0, promisedPeers: 0 }
      return { cid: pin.cid, name: pin.name, ...unknown, state: 'unknown' }
    }
  }
}
