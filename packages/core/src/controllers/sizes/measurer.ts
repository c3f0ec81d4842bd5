/**
 * Measures the pins whose size no add or fetch has supplied: those of pin requests, and those that `Sizes` queues, such
 * as the result of a `pin update`.
 *
 * States: a requested CID is *unsized*, and counts as in progress for the quota. It waits until a peer stores the content,
 * and is then measured. The allocated peers come first, because the others have to download it.
 *
 * Invariant: a download stops at the quotas of the owners, like a fetch.
 *
 * Restart: the record index lists the unsized CIDs of requests. Other pins are left to `pin measure`.
 */
import { cidToText, isHeld } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, WorkResult } from '@ipfs-cluster/runtime'
import { SIZES } from '../../consensus/records/index.ts'
import { isNodeUnreachable } from '../../ipfs/index.ts'
import { measureDag } from '../../ipfs/measure-dag.ts'
import { pinKeyToCid } from '../../state/codec/index.ts'
import { isRequested } from '../../state/index.ts'
import { operationFor } from '../../tracker/index.ts'
import type { Attempt, Controller } from '../runtime/index.ts'
import { FetchGuard } from './fetch-guard.ts'
import type { SizesComponents } from './interface.ts'
import { isMeasurable } from '../../allocation/recorded-sizes.ts'
import { measureStored } from './measure.ts'
import type { SizeRecorder } from './size-recorder.ts'

/** Number of CIDs that are listed each second. */
const PAGE_SIZE = 1000

/** Milliseconds that a peer that must download the content leaves to each peer before it. */
const REMOTE_TAKEOVER = 600_000

/** Milliseconds for which a restored pin may wait in a batch, before it is in the pinset. */
const BATCH_WAIT = 60_000

export function measuringController(components: SizesComponents, recorder: SizeRecorder): Controller {
  const { peerId, consensus, records, coordination } = components
  let cursor: string | undefined
  return {
    name: 'measuring',
    needs: ['records'],
    // Several measurements run at once, so that a large DAG does not delay all others.
    concurrency: 4,
    capacity: 100_000,
    takeoverAfter: 30_000,
    backoff: { initial: 1000, max: 600_000 },
    resyncInterval: 1000,
    async *keys() {
      const keys = records.tracksRequests ? await records.index.unsized(cursor, PAGE_SIZE) : []
      cursor = keys[PAGE_SIZE - 1]
      yield* keys
    },
    async reconcile(key, attempt) {
      const { signal, age, coordinates } = attempt
      if (recorder.has(key) || (await records.get(SIZES, key)) !== undefined) return
      if ((await records.index.owners(key)).length === 0) return measureUnrequested(components, recorder, key, attempt)
      // Content can arrive at any time, so this delay stays far below the backoff after errors.
      const later = { after: Math.min(Math.max(age() / 4, 1000), 30_000) }
      const pin = await consensus.state.get(pinKeyToCid(key), { signal })
      if (pin === undefined || !isMeasurable(pin) || !coordinates(pin.cid, pin.allocations)) return later
      const isRemote = operationFor(pin, peerId) === 'remote'
      if (isRemote && age() < coordination.rank(pin.cid, pin.allocations) * REMOTE_TAKEOVER) return later
      const bytes = await (isRemote ? measureRemote : measureStored)(components, pin, { signal })
      return bytes === undefined ? later : recorder.record(key, bytes)
    }
  }
}

/** Measures a pin of the operator that this peer stores, or a sharded pin. It downloads no content. */
async function measureUnrequested(
  components: SizesComponents,
  recorder: SizeRecorder,
  key: string,
  { signal, age, coordinates }: Attempt
): Promise<WorkResult> {
  const pin = await components.consensus.state.get(pinKeyToCid(key), { signal })
  if (pin === undefined) return age() < BATCH_WAIT ? 'wait' : undefined
  // A request that arrives after the size would escape the quota check.
  if (!isMeasurable(pin) || isRequested(pin)) return undefined
  // Every holder queues a replicated pin, but only one peer queues a sharded pin.
  if (pin.type !== 'meta-pin' && !coordinates(pin.cid, pin.allocations)) return 'wait'
  try {
    const bytes = await measureStored(components, pin, { signal })
    return bytes === undefined ? undefined : recorder.record(key, bytes, pin)
  } catch (err) {
    if (signal.aborted || isNodeUnreachable(err)) throw err
    // A replica that lacks blocks would fail each retry.
    return components.log.debug(`could not measure ${cidToText(pin.cid)}: ${messageOf(err)}`)
  }
}

/**
 * Measures a pin that is allocated to other peers, because Go peers and followers cannot record sizes.
 *
 * @returns undefined if no peer stores the content yet
 */
async function measureRemote(
  components: SizesComponents,
  pin: Pin,
  options: AbortOptions
): Promise<number | undefined> {
  const { peerMap } = await components.statuses.status(pin.cid, options)
  if (!Object.values(peerMap).some((info) => isHeld(info))) return undefined
  await using guard = new FetchGuard(components, pin, options)
  return await measureDag(components.ipfs, pin.cid, { isLocal: false, signal: guard.signal, onBytes: guard.onBytes })
}
