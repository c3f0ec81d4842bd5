import { BoundedCache, cidToText, PinTypeBits } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pinKey } from '../../state/codec/index.ts'
import type { Consensus } from '../../consensus/interface.ts'
import type { ChildPins } from '../../operations/pin/sharded/child-pins.ts'
import { policyNameOf, withPolicyName } from '../../state/index.ts'

/** Items that each pass lists. The peers share them, and read one cluster DAG for each. */
const PAGE_SIZE = 1000

const MAX_CACHED_SHARDS = 10_000

export interface ShardPoliciesComponents {
  log: Logger
  consensus: Pick<Consensus, 'state'>
  childPins: Pick<ChildPins, 'pinsOf' | 'unshared' | 'changeShards'>
  /** True if this peer is responsible for a CID. */
  isOurs: (cid: CID) => boolean
}

/**
 * Gives shards the policy of their item again. They are separate pins, so a crash or a concurrent change can leave them
 * with another one, which repair and rebalancing would follow.
 */
export class ShardPolicies {
  readonly #components: ShardPoliciesComponents
  /** Shards of several items, which keep their policy. Finding them takes a scan of all items. */
  readonly #shared = new BoundedCache<string, true>(MAX_CACHED_SHARDS)
  /** Items that differed in the last pass. A change of their policy may have been in progress then. */
  readonly #suspects: CID[] = []
  #cursor: { after?: string } = {}

  constructor(components: ShardPoliciesComponents) {
    this.#components = components
  }

  /** Corrects the items that the last pass has found, and checks the next page. */
  async reconcile(options: AbortOptions): Promise<void> {
    const { consensus, isOurs, log } = this.#components
    const skip = (err: unknown): [] => {
      options.signal?.throwIfAborted()
      log.debug(`could not reconcile the policy of shards, retrying later: ${messageOf(err)}`)
      return []
    }
    for (const cid of this.#suspects.splice(0)) await this.#correct(cid, options).catch(skip)
    const types = PinTypeBits['meta-pin']
    const page = await Array.fromAsync(consensus.state.list({ ...options, ...this.#cursor, types, limit: PAGE_SIZE }))
    const last = page[PAGE_SIZE - 1]
    this.#cursor = last === undefined ? {} : { after: pinKey(last.cid) }
    for (const item of page.filter(({ cid }) => isOurs(cid)))
      if ((await this.#differing(item, options).catch(skip)).length > 0) this.#suspects.push(item.cid)
  }

  async #correct(cid: CID, options: AbortOptions): Promise<void> {
    const { consensus, childPins } = this.#components
    const item = await consensus.state.get(cid, options)
    if (item === undefined) return
    const differing = await this.#differing(item, options)
    const own = await childPins.unshared(item, differing, options)
    for (const shard of differing.map(cidToText)) if (!own.has(shard)) this.#shared.set(shard, true)
    await childPins.changeShards(
      item,
      (shard) => (own.has(cidToText(shard.cid)) ? withPolicyName(shard, policyNameOf(item)) : shard),
      options
    )
  }

  async #differing(item: Pin, options: AbortOptions): Promise<CID[]> {
    const shards: CID[] = []
    for await (const pin of this.#components.childPins.pinsOf(item, options)) {
      const differs = pin.type === 'shard-pin' && policyNameOf(pin) !== policyNameOf(item)
      if (differs && this.#shared.get(cidToText(pin.cid)) === undefined) shards.push(pin.cid)
    }
    return shards
  }
}
