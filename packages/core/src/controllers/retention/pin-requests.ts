/**
 * Keeps the pinset consistent with the pin requests, which replicate independently of it.
 *
 * States: a pin request ends when it expires, or when its replacement is replicated. After the last request for a CID,
 * the pin is *released*: it gets an expiry, and a release record. A live pin request clears any expiry, and pins the
 * CID again if the pinset lacks it, whatever the cause. The pin follows the placement that its owners need.
 *
 * Invariant: replicas are added at once, but given up only behind the removal gate. A pin is released only after a peer
 * has seen the removal of a pin request. The absence of requests is not evidence, because records can be lost or late.
 * Neither is a release that is older than the `state import` of its pin.
 *
 * Restart: the record index stores the due work with each change, and releases and missing pins are listed
 * periodically.
 */
import { isDeepStrictEqual } from 'node:util'
import { controlKey, controlOf, Time, withControl } from '@ipfs-cluster/api'
import type { Pin, PinRequest } from '@ipfs-cluster/api'
import type { EventSource, WorkResult } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { haveSameFactors } from '../../allocation/policies/index.ts'
import type { PinWriter } from '../../consensus/index.ts'
import { RELEASES, REQUESTS } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import { blockId, DENIALS, requestKey } from '../../consensus/records/kinds.ts'
import type { ClusterEvents } from '../../members/events.ts'
import type { RemovalGate } from '../../members/removal-gate.ts'
import type { Confirmations } from '../../operations/pin/confirmations.ts'
import { MAX_PARALLEL_CHANGES, RELEASE_RETENTION } from '../../operations/pin/defaults.ts'
import type { Pinning } from '../../operations/pin/pinning.ts'
import type { Placements } from '../../operations/pin/placements.ts'
import { hasMinimumOf, hasReplicasOf } from '../../operations/pin/shared-placement.ts'
import { withRequests } from '../../operations/removal/owners.ts'
import type { Owners } from '../../operations/removal/owners.ts'
import type { Removals } from '../../operations/removal/removals.ts'
import type { Trash } from '../../operations/removal/trash.ts'
import type { PinRequests } from '../../operations/requests/index.ts'
import { PIN_LAG } from '../../operations/requests/request-view.ts'
import { isPinKey, pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { isSamePin } from '../../state/codec/pin.ts'
import { isChildPin, isExpired, isRequested, policyNameOf } from '../../state/index.ts'
import type { PinState, StoredPin } from '../../state/index.ts'
import { isHeldForRequests, sharedPin } from '../../state/retention.ts'
import type { Attempt, Controller } from '../runtime/index.ts'

/** Milliseconds between two listings of the due work, and of all releases. */
const INTERVAL = 5000
const SWEEP_INTERVAL = 10 * 60_000

const OPTIONS = {
  needs: ['pinset', 'records'],
  concurrency: MAX_PARALLEL_CHANGES,
  takeoverAfter: INTERVAL,
  backoff: { initial: INTERVAL, max: 30_000 }
} as const

export interface PinRequestComponents {
  state: Pick<PinState, 'get' | 'has' | 'getStored'>
  records: Records
  writer: Pick<PinWriter, 'update'>
  events: EventSource<ClusterEvents>
  requests: PinRequests
  pinning: Pick<Pinning, 'pinRequested' | 'follow'>
  placements: Pick<Placements, 'share' | 'lacksReplicas' | 'replicasFor'>
  confirmations: Pick<Confirmations, 'confirm'>
  removals: Pick<Removals, 'release'>
  removalGate: Pick<RemovalGate, 'allows' | 'sync'>
  owners: Owners
  trash: Pick<Trash, 'restoreRequested'>
}

/** Follows the changes of pin requests. The controller's keys are the due entries of the record index. */
export function pinRequestController(components: PinRequestComponents): Controller {
  const { records } = components
  return {
    ...OPTIONS,
    name: 'pin-requests',
    resyncInterval: INTERVAL,
    async *keys({ signal }) {
      if (!records.tracksRequests) return
      for await (const entries of records.index.due(Date.now(), { signal })) yield* entries.map(({ key }) => key)
    },
    async reconcile(key, attempt) {
      const entry = records.index.dueEntry(key)
      if (entry.cause === 'ending') return removeIfEnded(components, entry.subject, attempt)
      const removed = await records.index.removedRequest(entry)
      const result =
        (removed && (await recordRemoval(components, removed, attempt))) ??
        (await reconcilePin(components, entry.subject, attempt))
      return result ?? records.index.dequeue(entry)
    }
  }
}

/** Follows the changes of requested pins, and deletes old releases. The controller's keys are pin keys. */
export function releaseController(components: PinRequestComponents): Controller {
  const { state, records, events, removalGate } = components
  return {
    ...OPTIONS,
    name: 'releases',
    resyncInterval: SWEEP_INTERVAL,
    watch(queue) {
      // The records that explain a change of a pin can arrive shortly after it, so the key is queued with a delay.
      const add = (cid: CID): void => void (records.tracksRequests && queue.add(pinKey(cid), INTERVAL / 2))
      const subscriptions = [
        events.on('pin:put', ({ pin }) => void (!isChildPin(pin) && add(pin.cid))),
        events.on('pin:delete', ({ cid }) => add(cid))
      ]
      return () => subscriptions.forEach((unsubscribe) => unsubscribe())
    },
    async *keys({ signal }) {
      for await (const ids of records.ids(RELEASES)) yield* ids.filter(isPinKey)
      for await (const keys of records.index.requestedKeys({ signal }))
        yield* new Set(keys).difference(new Set((await state.getStored(keys)).filter(isSettled).map(({ key }) => key)))
    },
    async reconcile(key, attempt) {
      const result = await reconcilePin(components, key, attempt)
      const deadline = ((await records.get(RELEASES, key))?.at.toMilliseconds() ?? Infinity) + RELEASE_RETENTION
      if (result !== undefined || Date.now() < deadline || !attempt.coordinates(pinKeyToCid(key))) return result
      if (await removalGate.allows({ deadline, signal: attempt.signal })) await records.change([RELEASES.delete(key)])
    }
  }
}

/**
 * False for a pin that can lack replicas without any change of its requests: an operator has written it, or it is
 * raised.
 */
function isSettled({ value }: StoredPin): boolean {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength)
  return bytes.includes(controlKey('isRequested')) && !bytes.includes(controlKey('raised'))
}

/** Writes the evidence for a release after the last pin request. */
function recordRemoval(
  { state, records, writer, requests, owners }: PinRequestComponents,
  request: PinRequest,
  { signal, coordinates }: Attempt
): Promise<WorkResult> {
  const { cid } = request
  const key = pinKey(request.cid)
  return requests.exclusively(key, async (): Promise<WorkResult> => {
    if (await owners.exist(key)) return
    const pin = await state.get(cid, { signal })
    // A request that still exists has failed. Under the claim of an operator, nothing goes to the trash.
    const isRestorable = pin !== undefined && isRequested(pin) && !(await records.has(REQUESTS, requestKey(request)))
    const before = await records.get(RELEASES, key)
    const release = withRequests(before, isRestorable ? [request] : [])
    if (release === before) return
    if (!coordinates(cid)) return 'wait'
    if (controlOf(pin).isImported === true)
      await writer.update(cid, 'edit', (now) => now && withControl(now, { isImported: undefined }), { signal })
    await records.change([RELEASES.put(key, release)])
  })
}

async function reconcilePin(components: PinRequestComponents, key: string, attempt: Attempt): Promise<WorkResult> {
  const { state, records, owners, removals } = components
  const cid = pinKeyToCid(key)
  const [pin, hasOwners] = await Promise.all([state.get(cid), owners.exist(key)])
  if (hasOwners && (pin === undefined || sharedPin(pin, Infinity) !== pin)) return repin(components, cid, attempt)
  if (pin === undefined) return
  // The pin of an operator returns to the operator's placement after the last request.
  const wasRaised = !isRequested(pin) && controlOf(pin).claimedPlacement !== undefined
  const result =
    hasOwners || (wasRaised && (await records.has(RELEASES, key)))
      ? await followOwners(components, pin, attempt)
      : undefined
  if (result !== undefined || hasOwners || !isHeldForRequests(pin) || controlOf(pin).isImported === true) return result
  if (!(await records.has(RELEASES, key))) return
  return attempt.coordinates(cid) && (await removals.release(pin, { signal: attempt.signal })) ? undefined : 'wait'
}

/** Gives a pin the highest redundancy that one of its owners asks for. */
async function followOwners(
  { requests, placements, pinning, removalGate }: PinRequestComponents,
  pin: Pin,
  { signal, coordinates }: Attempt
): Promise<WorkResult> {
  const planned = await placements.share(pin)
  const mustRaise = pin.type === 'pin' && !hasMinimumOf(pin, planned) && (await placements.lacksReplicas(pin))
  if (!mustRaise && isPlacedAs(pin, planned)) return
  if (!coordinates(pin.cid)) return 'wait'
  // This peer may lack the request that has raised the pin, so lowering it waits for the removal gate.
  const isLowered = !hasReplicasOf(planned, pin) || policyNameOf(planned) !== policyNameOf(pin)
  if (isLowered && !(await removalGate.allows({ signal }))) return 'wait'
  return requests.exclusively(pinKey(pin.cid), async () => {
    const shared = await placements.share(pin)
    return isSamePin(shared, planned) && (await pinning.follow(pin, shared, { signal })) ? undefined : 'wait'
  })
}

/**
 * The factors of a pin follow a changed policy only when the operator rebalances. A sharded pin can get only a policy.
 */
function isPlacedAs(pin: Pin, shared: Pin): boolean {
  const policy = policyNameOf(shared)
  if (pin.type === 'meta-pin') return policy === undefined || policy === policyNameOf(pin) || !isRequested(pin)
  const hasSameControl = isDeepStrictEqual(controlOf(pin), controlOf(shared))
  return policy === policyNameOf(pin) && hasSameControl && (policy !== undefined || haveSameFactors(pin, shared))
}

/** Pins a CID again for a live owner. Keeping content needs no majority. */
async function repin(
  { state, records, requests, pinning, owners, trash, removalGate }: PinRequestComponents,
  cid: CID,
  { signal, age, coordinates }: Attempt
): Promise<WorkResult> {
  const key = pinKey(cid)
  if (!(await state.has(cid))) {
    // The pin of a new request is still on its way, and a second pin would compete with its placement.
    const created = (await requests.oldest(key))?.created.toMilliseconds() ?? 0
    if (Date.now() - created < PIN_LAG && age() < PIN_LAG && !(await records.has(RELEASES, key))) return 'wait'
    owners.reportUnpinned(key)
  }
  if (!coordinates(cid)) return 'wait'
  await removalGate.sync({ signal })
  await requests.exclusively(key, async () => {
    if (!(await owners.exist(key))) return
    if (!(await state.has(cid))) {
      const release = await records.get(RELEASES, key)
      if (release?.takedown !== undefined && (await records.has(DENIALS, blockId(cid))))
        return void (await requests.failAll(key, () => release))
      await trash.restoreRequested(cid, { signal })
    }
    await pinning.pinRequested(cid, { signal })
    await records.change([RELEASES.delete(key)])
  })
}

async function removeIfEnded(
  { state, records, requests, placements, confirmations, removalGate }: PinRequestComponents,
  id: string,
  { signal, coordinates }: Attempt
): Promise<WorkResult> {
  const request = await records.get(REQUESTS, id)
  if (request === undefined) return
  if (!coordinates(request.cid)) return 'wait'
  if (isExpired(request, Time.now())) {
    const deadline = request.expireAt.toMilliseconds()
    if (!(await removalGate.allows({ deadline, signal }))) return 'wait'
    return requests.update(request, (current) => (current.expireAt.toMilliseconds() === deadline ? undefined : current))
  }
  const { owner, replacedBy } = request
  if (replacedBy === undefined) return
  // Two pin requests that replace each other must not both be removed.
  const successors = async (): Promise<PinRequest[]> =>
    (await requests.find(owner, pinKey(replacedBy))).filter((each) => each.replacedBy === undefined)
  // The successor has expired, or was removed concurrently, so the user gets the hidden request back.
  const [successor] = await successors()
  if (successor === undefined)
    return requests.update(request, (current) =>
      replacedBy.equals(current.replacedBy) ? { ...current, replacedBy: undefined } : current
    )
  const pin = await state.get(replacedBy, { signal })
  if (pin === undefined) return 'wait'
  const replicas = placements.replicasFor(successor, pin)
  if ((await confirmations.confirm(pin, { signal, replicas, needsDurable: true })) !== undefined) return 'wait'
  if (!(await removalGate.allows({ signal }))) return 'wait'
  if (!(await successors()).some((each) => each.failure === '')) return 'wait'
  await requests.update(request, (current) => (replacedBy.equals(current.replacedBy) ? undefined : current))
}
