import { ClusterError, quote } from '@ipfs-cluster/api'
import type { ErrorCode } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import type { DocumentReply, HeaderList } from './reply.ts'
import type { RouteDoc } from '../routing/route.ts'

/** Body of an error response; each API has its own form. */
export type ErrorBody = (status: number, message: string) => string

/** `{"code":404,"message":"not found"}`, the error object of the REST API (docs/spec/rest.md#2-common-rules). */
export const restErrorBody: ErrorBody = (status, message) => `{"code":${status},"message":${quote(message)}}\n`

/**
 * Errors of clients that have the status 5xx on the routes of the Go release, with their status on all other routes.
 * 409: the request is well-formed, but the state of the cluster does not allow it.
 */
const CLIENT_ERRORS: Readonly<Partial<Record<ErrorCode, 400 | 403 | 409>>> = {
  ERR_ADD_OPTION: 400,
  ERR_BAD_CAR: 400,
  ERR_BAD_REPLICATION_FACTOR: 400,
  ERR_EXPIRED: 400,
  ERR_FOLLOWER_MODE: 403,
  ERR_NOT_ENOUGH_PEERS: 409,
  ERR_NOT_SUPPORTED: 400,
  ERR_NOT_UTF8: 400,
  ERR_PEER_REMOVAL: 400,
  ERR_PIN_CONFLICT: 409,
  ERR_SHARD_PIN: 409,
  ERR_SCHEDULING_LIMIT: 409,
  ERR_UNPIN_DISABLED: 409
}

/** Level at which a failed request is logged. Errors of clients must not fill the log of a peer. */
export function levelOf(error: unknown): keyof Pick<Logger, 'debug' | 'error'> {
  // Peers may be down, which an operator has to see.
  if (error instanceof ClusterError && error.code === 'ERR_NOT_ENOUGH_PEERS') return 'error'
  return statusOf(error, { isExtension: true }) < 500 ? 'debug' : 'error'
}

/** Status for an error: that of its code, or 500. On a route that the Go release lacks, a client's mistake is a 4xx. */
export function statusOf(error: unknown, route?: Pick<RouteDoc, 'isExtension'>): number {
  if (!(error instanceof ClusterError) || error.status < 400) return 500
  return (route?.isExtension === true ? CLIENT_ERRORS[error.code] : undefined) ?? error.status
}

/** Status for an error of an add or a stream. The Go release responds with 500 to all of them, but has no admission step. */
export function streamStatusOf(error: unknown, route?: Pick<RouteDoc, 'isExtension'>): number {
  const status = statusOf(error, route)
  return route?.isExtension === true || status === 401 || status === 403 ? status : 500
}

/** Error response. */
export function failure(body: ErrorBody, status: number, message: string, headers?: HeaderList): DocumentReply {
  return { kind: 'document', status, body: body(status, message), headers }
}

/** A list was sent without some of its items. Each error is the reason for one that could not be read. */
export class ItemsLeftOutError extends AggregateError {
  override name = 'ItemsLeftOutError'
}

/** Messages of an error: one for each error of an {@link AggregateError}. */
export function messagesOf(error: unknown): string[] {
  return error instanceof AggregateError ? error.errors.map(messageOf) : [messageOf(error)]
}
