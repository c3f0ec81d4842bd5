import { cidToText, clientMetadata, newJsonMap, stringify } from '@ipfs-cluster/api'
import type { JsonObject, Multiaddr, Pin, Time } from '@ipfs-cluster/api'
import type { PinsvcStatus } from './pinsvc-status.ts'

/** `PinStatus` object of the specification. */
export interface PinStatus {
  readonly status: PinsvcStatus
  readonly created: Time
  readonly pin: Pin
  /** Addresses of the IPFS nodes that pin the content. */
  readonly delegates: readonly Multiaddr[]
  /** The request of a user, with a warning or the reason for its failure. Absent: the CID is the request ID. */
  readonly request?: { readonly id: string; readonly details: string }
}

/** `PinResults` object of the specification: a page of pins, newest first. */
export interface PinResults {
  /** Number of matching pins on all pages. */
  readonly count: number
  readonly results: readonly PinStatus[]
}

const INFO: JsonObject = {
  source: 'IPFS cluster API',
  warning1: 'CID used for requestID. Conflicts possible',
  warning2: 'experimental'
}

export function encodePinStatus(status: PinStatus): string {
  return stringify(pinStatusToJSON(status))
}

export function encodePinResults({ count, results }: PinResults): string {
  return stringify({ count, results: results.map(pinStatusToJSON) })
}

function pinStatusToJSON({ status, created, pin, delegates, request }: PinStatus): JsonObject {
  const cid = cidToText(pin.cid)
  const origins = pin.origins ?? []
  const meta = Object.assign(newJsonMap(), clientMetadata(pin.metadata))
  return {
    requestid: request?.id ?? cid,
    status,
    created: created.toString(),
    pin: {
      cid,
      ...(pin.name !== '' && { name: pin.name }),
      ...(origins.length > 0 && { origins }),
      ...(Object.keys(meta).length > 0 && { meta })
    },
    delegates,
    info: request === undefined ? INFO : { ...(request.details !== '' && { status_details: request.details }) }
  }
}
