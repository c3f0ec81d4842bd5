import { emptyPin, pickLabels } from '@ipfs-cluster/api'
import type { Pin, PinRequest } from '@ipfs-cluster/api'
import { withPolicyName } from '../../state/policy-pins.ts'
import type { Placements } from '../pin/placements.ts'
import type { OwnedPin } from './interface.ts'

/** Milliseconds for which a new request can lack its pin, because the two replicate independently. */
export const PIN_LAG = 10_000

/** Failure of the requests of a pin that an operator has removed. */
export const TAKEDOWN = 'an operator removed the pin'

const NO_PIN = 'the CID is not in the pinset. The cluster pins it again automatically'

/**
 * Joins a request with its shared pin. Fields of the pin are copied by name, so that a new field is hidden by default.
 *
 * @param shared - undefined if the CID is not in the pinset
 */
export function ownedPin(
  request: PinRequest,
  shared: Pin | undefined,
  placements: Pick<Placements, 'viewFor'>
): OwnedPin {
  const { cid, created, failure } = request
  const own = { ...emptyPin(cid), ...pickLabels(request), timestamp: created.truncate() }
  if (failure !== '') return { request, pin: own, verdict: { status: 'pin_error', error: failure } }
  if (shared === undefined) {
    const isNew = Math.abs(Date.now() - created.toMilliseconds()) < PIN_LAG
    return {
      request,
      pin: own,
      verdict: isNew ? { status: 'pin_queued', error: '' } : { status: 'pin_error', error: NO_PIN }
    }
  }
  const { type, maxDepth, reference, allocations, replicationFactorMax } = shared
  const { policy, replicationFactorMin, warning } = placements.viewFor(request, shared)
  const pin = { ...own, type, maxDepth, reference, allocations, replicationFactorMin, replicationFactorMax }
  return { request, pin: { ...withPolicyName(pin, policy), ...(warning !== undefined && { warning }) } }
}
