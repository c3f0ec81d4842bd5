/**
 * Removes a cluster DAG and its shards once their content is stored in another way: after a conversion or a second add,
 * and after a conversion that lost against a concurrent change. Also removes the cluster DAG and shards of a pin that
 * was removed automatically.
 *
 * States: a cluster DAG is a candidate if it lists `converted` pins, or if it has `roots` and its sharded pin does not
 * refer to it. It waits for a grace period, because a peer that has not seen the conversion can bring the old pin back.
 * Then it is removed, or is found to be in use. If its pins have left the pinset, it waits for every member that can
 * write instead.
 *
 * Invariant: the shards stay until the replicas of the current pins are confirmed. Cluster DAGs of Go peers, and
 * cluster DAGs with the lease of an add or a removal, are left alone.
 *
 * Restart: the first scan finds the candidates, and their grace period starts again.
 */
import type { Pin } from '@ipfs-cluster/api'
import type { AbortOptions, WorkResult } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { RemovalGate } from '../../members/removal-gate.ts'
import type { Confirmations } from '../../operations/pin/confirmations.ts'
import { MAX_PARALLEL_CHANGES } from '../../operations/pin/defaults.ts'
import type { ChildPins } from '../../operations/pin/sharded/child-pins.ts'
import { pinKeyToCid } from '../../state/codec/index.ts'
import { isSamePin } from '../../state/codec/pin.ts'
import { convertedPinsOf, hasOneRoot, hasOwnShards, leaseHolderOf } from '../../state/index.ts'
import type { PinState } from '../../state/index.ts'
import type { Controller } from '../runtime/index.ts'

/** Milliseconds between two checks during the grace period, and at most afterwards. */
const BACKOFF = { initial: 2000, max: 60_000 }

export interface UnusedShardsComponents {
  state: Pick<PinState, 'get' | 'has'>
  childPins: Pick<ChildPins, 'collect' | 'forgetConverted' | 'isNeeded'>
  confirmations: Pick<Confirmations, 'confirm'>
  removalGate: Pick<RemovalGate, 'allows'>
}

/** @param gracePeriod - milliseconds from when this peer finds a candidate */
export function unusedShardsController(
  { state, childPins, confirmations, removalGate }: UnusedShardsComponents,
  gracePeriod: number
): Controller {
  const bounded = (delay: number): number => Math.min(delay, Math.max(20, gracePeriod))

  async function filterPinned(roots: readonly CID[]): Promise<CID[]> {
    const pinned: CID[] = []
    for (const root of roots) if (await state.has(root)) pinned.push(root)
    return pinned
  }

  async function settle(
    clusterDag: Pin,
    released: readonly CID[],
    pinned: readonly CID[],
    options: AbortOptions
  ): Promise<WorkResult> {
    let isUsed = false
    for (const cid of pinned) {
      const root = await state.get(cid, options)
      if (root?.reference?.equals(clusterDag.cid) === true) isUsed = true
      else if (
        root === undefined ||
        (await confirmations.confirm(root, { ...options, proof: 'verification' })) !== undefined
      )
        return 'wait'
    }
    isUsed ||= !hasOneRoot(clusterDag) && (await childPins.isNeeded(clusterDag.cid, { ...options, released }))
    if (!isUsed) {
      if (!(await removalGate.allows({ ...options, needsAll: pinned.length < released.length }))) return 'wait'
      if ((await filterPinned(released)).join() !== pinned.join()) return 'wait'
    }
    // A root that was converted meanwhile has its own grace period.
    if (!isSamePin(await state.get(clusterDag.cid, options), clusterDag)) return 'wait'
    if (isUsed) return childPins.forgetConverted(clusterDag.cid, released)
    await childPins.collect(clusterDag, { ...options, released })
    return (await state.has(clusterDag.cid, options)) ? 'wait' : undefined
  }

  return {
    name: 'unused-shards',
    needs: ['pinset'],
    takeoverAfter: gracePeriod + BACKOFF.max,
    concurrency: MAX_PARALLEL_CHANGES,
    backoff: { initial: bounded(BACKOFF.initial), max: bounded(BACKOFF.max) },
    pins: { filter: () => (view) => view.type === 'clusterdag-pin', select: (pin) => rootsOf(pin).length > 0 },
    async reconcile(key, { signal, age, coordinates }) {
      const clusterDag = await state.get(pinKeyToCid(key), { signal })
      const roots = clusterDag === undefined ? [] : rootsOf(clusterDag)
      if (clusterDag === undefined || roots[0] === undefined) return
      const isConverted = convertedPinsOf(clusterDag).length > 0
      if (!isConverted && (await state.get(roots[0], { signal }))?.reference?.equals(clusterDag.cid) === true) return
      const pinned = await filterPinned(roots)
      const isEarly = age(roots.join()) < gracePeriod && (pinned.length > 0 || !isConverted)
      if (isEarly || !coordinates(clusterDag.cid)) return { after: bounded(BACKOFF.initial) }
      return settle(clusterDag, roots, pinned, { signal })
    }
  }
}

/** Returns the pins that may no longer need a cluster DAG. The list is empty if the cluster DAG is not a candidate. */
function rootsOf(pin: Pin): readonly CID[] {
  if (pin.type !== 'clusterdag-pin' || leaseHolderOf(pin) !== undefined) return []
  const converted = convertedPinsOf(pin)
  return converted.length === 0 && hasOwnShards(pin) && pin.reference !== null ? [pin.reference] : converted
}
