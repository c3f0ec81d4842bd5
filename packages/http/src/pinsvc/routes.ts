import { ACTIONS } from '@ipfs-cluster/api'
import { document } from '../reply/reply.ts'
import type { DocumentReply } from '../reply/reply.ts'
import { readText } from '../routing/body.ts'
import { route } from '../routing/route.ts'
import type { Route } from '../routing/route.ts'
import { listQuery, requestIdParameter } from './parameters.ts'
import { readPinRequest } from './pin-request.ts'
import { encodePinResults, encodePinStatus } from './pin-status.ts'
import type { PinStatus } from './pin-status.ts'
import type { PinningService } from './interface.ts'

const serviceRoute = route<PinningService>()

const BAD_ARGUMENT = 'The request is malformed; `details` has the reason'
const NOT_PINNED = 'There is no such pin'
const OWNED = 'The change conflicts with another owner of the CID'
const DENIED = 'The content is on a denylist'
const FAILED = 'The request failed; `details` has the reason'

/** An empty response with a `Content-Length` of 0. Without that header, some clients wait for a body. */
const NO_BODY: DocumentReply = { kind: 'document', status: 202, body: '' }

/** Routes of the Pinning Service API, without the routes that are common to all APIs. */
export const pinsvcRoutes: readonly Route<PinningService>[] = [
  serviceRoute({
    name: 'getPins',
    isBulk: true,
    method: 'GET',
    path: '/pins',
    access: 'status:read',
    summary: 'Lists pins, newest first',
    query: { query: listQuery },
    responses: [{ status: 200, doc: 'A page of pins and the total count' }],
    errors: { 400: BAD_ARGUMENT, 500: FAILED },
    handle: async (service, { query }, { signal }) => document(encodePinResults(await service.list(query, { signal })))
  }),
  serviceRoute({
    name: 'addPin',
    method: 'POST',
    path: '/pins',
    access: ACTIONS.pin,
    summary: 'Pins a CID',
    responses: [{ status: 202, doc: 'The pin' }],
    errors: { 400: BAD_ARGUMENT, 409: OWNED, 410: DENIED, 500: FAILED },
    handle: async (service, _values, { raw, signal }) =>
      accepted(await service.add(readPinRequest(await readText({ raw, signal })), { signal }))
  }),
  serviceRoute({
    name: 'getPinByRequestId',
    method: 'GET',
    path: '/pins/{requestid}',
    access: 'status:read',
    summary: 'Shows the status of a pin',
    params: { requestid: requestIdParameter },
    responses: [{ status: 200, doc: 'The pin' }],
    errors: { 400: BAD_ARGUMENT, 404: NOT_PINNED, 500: FAILED },
    handle: async (service, { requestid }, { signal }) =>
      document(encodePinStatus(await service.get(requestid, { signal })))
  }),
  serviceRoute({
    name: 'replacePinByRequestId',
    method: 'POST',
    path: '/pins/{requestid}',
    access: ACTIONS.unpin,
    summary: 'Replaces a pin with a pin for another CID. Options that the body omits are unchanged',
    params: { requestid: requestIdParameter },
    responses: [{ status: 202, doc: 'The new pin' }],
    errors: { 400: BAD_ARGUMENT, 404: NOT_PINNED, 409: OWNED, 410: DENIED, 500: FAILED },
    handle: async (service, { requestid }, { raw, signal }) =>
      accepted(await service.replace(requestid, readPinRequest(await readText({ raw, signal })), { signal }))
  }),
  serviceRoute({
    name: 'deletePinByRequestId',
    method: 'DELETE',
    path: '/pins/{requestid}',
    access: ACTIONS.unpin,
    summary: 'Removes a pin',
    params: { requestid: requestIdParameter },
    responses: [{ status: 202, doc: 'The pin is removed' }],
    errors: { 400: BAD_ARGUMENT, 404: NOT_PINNED, 409: OWNED, 500: FAILED },
    handle: async (service, { requestid }, { signal }) => {
      await service.remove(requestid, { signal })
      return NO_BODY
    }
  })
]

function accepted(status: PinStatus): DocumentReply {
  return document(encodePinStatus(status), 202)
}
