import { clientMetadata, PinResultEvent, Time } from '@ipfs-cluster/api'
import type { Pin, PinRequest } from '@ipfs-cluster/api'
import { pinKey } from '../../state/codec/index.ts'
import { CLUSTER_OWNER } from '../../consensus/records/index.ts'
import { createMessage } from './message.ts'
import type { Message } from './message.ts'

/** A pin or a pin request is complete, or has failed. */
export interface Result {
  readonly type: 'pin:complete' | 'pin:failed'
  readonly event: PinResultEvent
  /** Set for a pin request. */
  readonly owner?: string
  /** Absent for a request that has created its pin, because the pin has its own message. */
  readonly message?: Message
}

/** @param created - Unix seconds */
export function pinResult(
  { cid, name, metadata }: Pin,
  created: number,
  requesters: readonly string[],
  error: string
): Result {
  const type = typeOf(error)
  const event = { cid, name, metadata: clientMetadata(metadata) ?? {}, created: new Time(created, 0, 0), error }
  const owners = requesters.filter((owner) => owner !== CLUSTER_OWNER)
  const data = PinResultEvent.toJSON({ ...event, ...(owners.length > 0 && { owners }) })
  return { type, event, message: createMessage(type, [pinKey(cid), created], data) }
}

/**
 * Builds the result of a pin request. The event includes no field of the shared pin, because the owner of the request
 * receives it.
 */
export function requestResult(request: PinRequest, pin: Pin | undefined, error: string): Result {
  const { id, owner, cid, name, metadata, created, failure } = request
  const result = { type: typeOf(error), event: { cid, name, metadata, created: created.truncate(), error }, owner }
  if (failure === '' && pin !== undefined && pin.timestamp.seconds >= created.seconds) return result
  const data = PinResultEvent.toJSON({ ...result.event, owners: [owner] })
  return { ...result, message: createMessage(result.type, [owner, id, failure], data) }
}

function typeOf(error: string): Result['type'] {
  return error === '' ? 'pin:complete' : 'pin:failed'
}
