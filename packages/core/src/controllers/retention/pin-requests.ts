/**
 * Keeps the pinset consistent with the pin requests, which replicate independently of it.
 *
 * States: a pin request ends when it expires, or when its replacement is replicated. After the last one for a CID, the pin
 * is *released*: it gets an expiry, and a release record. A pin request that arrives late clears the expiry, or pins the
 * CID again.
 *
 * Invariant: a pin is released only after a peer has seen the removal of a pin request. Their absence is no evidence,
 * because records can be lost or late.
 *
 * Restart: the record index stores the due work with each change, and the release records are listed periodically.
 */
import { Time } from '@ipfs-cluster/api'
import type { PinRequest } from '@ipfs-cluster/api'
import type { EventSource, WorkResult } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { RELEASES, REQUESTS } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import type { ClusterEvents } from '../../members/events.ts'
import type { Confirmations } from '../../operations/pin/confirmations.ts'
import { MAX_PARALLEL_CHANGES } from '../../operations/pin/defaults.ts'
import type { Pinning } from '../../operations/pin/pinning.ts'
import type { PinRequests } from '../../operations/requests/index.ts'
import { isPinKey, pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { isRequested, neverExpires } from '../../state/index.ts'
import type { PinState } from '../../state/index.ts'
import type { Attempt, Controller } from '../runtime/index.ts'
import type { Removals } from './removals.ts'

/** Milliseconds between two listings of the due work, and of all releases. */
const INTERVAL = 5000
const SWEEP_INTERVAL = 10 * 60_000

/** Milliseconds for which a pin request that arrives late restores a released pin. */
const RELEASE_RETENTION = 30 * 86_400_000

const OPTIONS = {
  needs: ['pinset', 'records'],
  concurrency: MAX_PARALLEL_CHANGES,
  takeoverAfter: INTERVAL,
  backoff: { initial: INTERVAL, max: 30_000 }
} as const

export interface PinRequestComponents {
  state: Pick<PinState, 'get'>
  records: Records
  events: EventSource<ClusterEvents>
  requests: PinRequests
  pinning: Pick<Pinning, 'pinRequested'>
  confirmations: Pick<Confirmations, 'confirm'>
  removals: Pick<Removals, 'release'>
}

/** Follows the changes of pin requests. Its keys are the due entries of the record index. */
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
      const result = await reconcilePin(components, entry.subject, entry.cause === 'removed', attempt)
      return result ?? records.index.dequeue(entry)
    }
  }
}

/** Follows the changes of requested pins, and deletes old releases. Its keys are those of pins. */
export function releaseController(components: PinRequestComponents): Controller {
  const { records, events } = components
  return {
    ...OPTIONS,
    name: 'releases',
    resyncInterval: SWEEP_INTERVAL,
    watch(queue) {
      // The records that explain a change of a pin can arrive shortly after it.
      const add = (cid: CID): void => void (records.tracksRequests && queue.add(pinKey(cid), INTERVAL / 2))
      const subscriptions = [
        events.on('pin:put', ({ pin }) => void (isRequested(pin) && add(pin.cid))),
        events.on('pin:delete', ({ cid }) => add(cid))
      ]
      return () => subscriptions.forEach((unsubscribe) => unsubscribe())
    },
    async *keys() {
      for await (const ids of records.ids(RELEASES)) yield* ids.filter(isPinKey)
    },
    async reconcile(key, attempt) {
      if ((await reconcilePin(components, key, false, attempt)) === 'wait') return 'wait'
      const release = await records.get(RELEASES, key)
      const isOld = release !== undefined && Date.now() - release.at.toMilliseconds() > RELEASE_RETENTION
      return isOld && attempt.owns(pinKeyToCid(key)) ? records.change([RELEASES.delete(key)]) : undefined
    }
  }
}

/** @param hasLostRequest - true if this peer has seen the removal of a pin request for the CID */
function reconcilePin(
  { state, records, requests, pinning, removals }: PinRequestComponents,
  key: string,
  hasLostRequest: boolean,
  { signal, owns }: Attempt
): Promise<WorkResult> {
  return requests.exclusively(key, async (): Promise<WorkResult> => {
    const cid = pinKeyToCid(key)
    const [pin, owners, isReleased] = await Promise.all([
      state.get(cid, { signal }),
      records.index.owners(key),
      records.has(RELEASES, key)
    ])
    if (owners.length > 0) {
      // A pin that is absent without a release was removed by an operator, or has not arrived yet.
      const mustRestore = pin === undefined ? isReleased : isRequested(pin) && !neverExpires(pin)
      if (!mustRestore) return
      if (!owns(cid)) return 'wait'
      await pinning.pinRequested(cid, { signal, ...(await requests.requestedPlacement(key)), isAccepted: true })
      if (pin === undefined) await records.change([RELEASES.delete(key)])
      return
    }
    const isHeld = pin !== undefined && isRequested(pin) && neverExpires(pin)
    if (!(isReleased ? isHeld : hasLostRequest)) return
    if (!owns(cid)) return 'wait'
    if (!isReleased) await records.change([RELEASES.put(key, { at: Time.now() })])
    if (isHeld) await removals.release(pin, { signal })
  })
}

async function removeIfEnded(
  { state, records, requests, confirmations }: PinRequestComponents,
  id: string,
  { signal, owns }: Attempt
): Promise<WorkResult> {
  const request = await records.get(REQUESTS, id)
  if (request === undefined) return
  if (!owns(request.cid)) return 'wait'
  if (hasExpired(request)) return requests.update(request, (current) => (hasExpired(current) ? undefined : current))
  const { owner, replacedBy } = request
  if (replacedBy === undefined) return
  const [pin, successors] = await Promise.all([
    state.get(replacedBy, { signal }),
    requests.find(owner, pinKey(replacedBy))
  ])
  // Two pin requests that replace each other must not both be removed.
  const isKept = successors.some((each) => each.failure === '' && each.replacedBy === undefined)
  if (pin === undefined || !isKept || (await confirmations.confirm(pin, { signal })) !== undefined) return 'wait'
  await requests.update(request, (current) => (replacedBy.equals(current.replacedBy) ? undefined : current))
}

function hasExpired({ expireAt }: PinRequest): boolean {
  return !expireAt.isZero && expireAt.toMilliseconds() <= Date.now()
}
