import { ClusterError, ERRORS, quote } from '@ipfs-cluster/api'
import type { ErrorCode } from '@ipfs-cluster/api'
import { isDiskFullMessage, isOverBudget, messageOf } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import type { DocumentReply, HeaderList } from './reply.ts'
import type { ReplyRoute, ReplyTarget } from './interface.ts'

/** Formats the body of an error response. Each API defines its own format. */
export type ErrorBody = (status: number, message: string) => string

/** `{"code":404,"message":"not found"}`, the error object of the REST API (docs/dev/spec/rest.md#2-common-rules). */
export const restErrorBody: ErrorBody = (status, message) => `{"code":${status},"message":${quote(message)}}\n`

/**
 * Client errors that get a 5xx status on the routes of the Go release, mapped to their status on all other routes. 409
 * means that the request is well-formed, but the state of the cluster does not allow it.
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

/** Refusals by features that the Go release lacks, so that no client expects the status 500 for them. */
const OWN_REFUSALS: ReadonlySet<ErrorCode> = new Set([
  'ERR_DENIED',
  'ERR_PIN_OWNED',
  'ERR_PEER_EXCLUDED',
  'ERR_POLICY_CONFLICT',
  'ERR_POLICY_UNSATISFIED',
  'ERR_UNKNOWN_POLICY',
  'ERR_RATE_LIMIT',
  'ERR_OVERLOADED',
  'ERR_TOO_LARGE'
])

/** Level at which a failed request is logged. Errors of clients must not fill the log of a peer. */
export function levelOf(error: unknown): keyof Pick<Logger, 'debug' | 'error'> {
  // Peers may be down, which an operator has to see.
  if (error instanceof ClusterError && ['ERR_NOT_ENOUGH_PEERS', 'ERR_POLICY_UNSATISFIED'].includes(error.code))
    return 'error'
  return isOverBudget(error) || statusOf(error, { isExtension: true }) < 500 ? 'debug' : 'error'
}

/**
 * Returns the status of an error's code, or 500. On a route that the Go release lacks, a client error gets a 4xx
 * status.
 */
export function statusOf(error: unknown, route?: ReplyRoute): number {
  if (!(error instanceof ClusterError) || error.status < 400) return 500
  return (route?.isExtension === true ? CLIENT_ERRORS[error.code] : undefined) ?? error.status
}

/**
 * Returns the status for an error of an add or a stream. The Go release responds with 500 to all such errors, but it
 * lacks admission checks, so refusals keep their status.
 */
export function streamStatusOf(error: unknown, route?: ReplyRoute): number {
  const status = statusOf(error, route)
  const isRefusal = status === 401 || status === 403 || (error instanceof ClusterError && OWN_REFUSALS.has(error.code))
  return route?.isExtension === true || isRefusal ? status : 500
}

/** A failed request, as its client may see it. */
export interface Failure {
  readonly status: number
  readonly code: ErrorCode
  readonly message: string
  readonly headers?: HeaderList | undefined
}

/** Error response. */
export function failure(body: ErrorBody, { status, code, message, headers }: Failure): DocumentReply {
  return { kind: 'document', status, errorCode: code, body: body(status, message), headers }
}

/** A failure with the default status of its code. */
export function refused(code: ErrorCode, message: string, headers?: HeaderList): Failure {
  return { status: ERRORS[code].status, code, message, headers }
}

/** The code and the message of an error for a response. If the message hides a cause, so does the code. */
export function describeFor(request: Pick<ReplyTarget['request'], 'role'>, error: unknown): Omit<Failure, 'status'> {
  const message = messageFor(request, error)
  const isHidden = message !== messageOf(error)
  return { code: error instanceof ClusterError && !isHidden ? error.code : 'ERR_INTERNAL', message }
}

/** A list was sent without some of its items. Each error explains why one item could not be read. */
export class ItemsLeftOutError extends AggregateError {
  override name = 'ItemsLeftOutError'
}

/** The errors of an {@link AggregateError}, or else the error itself. */
export function errorsOf(error: unknown): unknown[] {
  return error instanceof AggregateError ? error.errors : [error]
}

/**
 * Message of an error for a response. Storage errors contain paths on the server, which the role `user` must not see.
 */
export function messageFor({ role }: Pick<ReplyTarget['request'], 'role'>, error: unknown): string {
  const message = messageOf(error)
  if (role !== 'user' || statusOf(error, { isExtension: true }) < 500) return message
  const advice = 'Retry later, or contact an administrator'
  // Storage errors are detected by their text, because wrapped errors and errors from other peers lose their code.
  // Quoted text is client input, so it is ignored.
  if (isDiskFullMessage(message.replaceAll(/"(?:[^"\\]|\\.)*"/g, '')))
    return `no space left on the disk of a peer. ${advice}`
  const isStorage =
    message.includes('the datastore ') ||
    (error instanceof ClusterError && /^ERR_(DATASTORE|FILE_ACCESS)/.test(error.code))
  return isStorage ? `the peer cannot access its datastore. ${advice}` : message
}
