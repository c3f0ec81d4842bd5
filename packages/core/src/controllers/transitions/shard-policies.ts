/**
 * Gives shards the policy of their sharded pin again. Shards are separate pins, so a crash or a concurrent change can
 * leave them with another policy, which repair and rebalancing would follow.
 *
 * States: each resync checks the next page of sharded pins. A pin whose shards differ is corrected an interval later,
 * because a change of its policy may be in progress.
 *
 * Invariant: a shard that several pins share keeps its policy.
 *
 * Restart: the pages start from the beginning.
 */
import { BoundedCache, cidToText } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { Policies } from '../../allocation/policies/index.ts'
import type { ChildPins } from '../../operations/pin/sharded/child-pins.ts'
import { pinKeyToCid } from '../../state/codec/index.ts'
import { policyNameOf, withPolicyName } from '../../state/index.ts'
import type { PinState } from '../../state/index.ts'
import type { Controller } from '../runtime/index.ts'

/** Number of sharded pins that each resync lists. The peers share them, and read one cluster DAG for each pin. */
const PAGE_SIZE = 1000

const MAX_CACHED_SHARDS = 10_000

export interface ShardPolicyComponents {
  state: Pick<PinState, 'get'>
  policies: Pick<Policies, 'isEnabled'>
  childPins: Pick<ChildPins, 'pinsOf' | 'unshared' | 'changeShards'>
}

/** @param interval - milliseconds between two scans of the pinset */
export function shardPolicyController(
  { state, policies, childPins }: ShardPolicyComponents,
  interval: number
): Controller {
  /** Caches the shared shards, because finding them takes a search of all sharded pins. */
  const shared = new BoundedCache<string, true>(MAX_CACHED_SHARDS)
  let cursor = ''
  return {
    name: 'shard-policies',
    needs: ['pinset', 'records'],
    concurrency: 1,
    async *keys({ scan }) {
      if (!policies.isEnabled) return
      const page: string[] = []
      await scan((views) => {
        for (const view of views)
          if (view.type === 'meta-pin' && page.length < PAGE_SIZE && view.key > cursor) page.push(view.key)
      })
      cursor = page[PAGE_SIZE - 1] ?? ''
      yield* page
    },
    async reconcile(key, { signal, age, coordinates }) {
      const root = await state.get(pinKeyToCid(key), { signal })
      if (root === undefined || !coordinates(root.cid)) return
      const policy = policyNameOf(root)
      const differing: CID[] = []
      for await (const pin of childPins.pinsOf(root, { signal })) {
        const differs = pin.type === 'shard-pin' && policyNameOf(pin) !== policy
        if (differs && shared.get(cidToText(pin.cid)) === undefined) differing.push(pin.cid)
      }
      if (differing.length === 0) return
      if (age() < interval) return { after: interval }
      const own = await childPins.unshared(root, differing, { signal })
      for (const shard of differing.map(cidToText)) if (!own.has(shard)) shared.set(shard, true)
      return childPins.changeShards(
        root,
        (shard) => (own.has(cidToText(shard.cid)) ? withPolicyName(shard, policy) : shard),
        { signal }
      )
    }
  }
}
