import { ClusterError, ERRORS, escapeControls, plainReason } from '@ipfs-cluster/api'
import type { ErrorCode } from '@ipfs-cluster/api'
import { ApiError, TransportError } from '@ipfs-cluster/client'
import { EXIT } from '../exit-status.ts'
import { formatJson } from './form.ts'
import type { Encoding } from './form.ts'

/** Output and exit status for an error. */
export interface FailureReport {
  readonly stdout: string
  readonly stderr: string
  readonly status: number
}

/**
 * Formats the error of a request (docs/dev/spec/ctl.md#6-errors-and-exit-codes). Scripts parse the block on standard
 * output; hints go to standard error.
 *
 * @returns undefined for other errors
 */
export function reportFailure(error: unknown, encoding: Encoding): FailureReport | undefined {
  if (error instanceof ApiError) {
    const hint = hintFor(error)
    const stderr = plainLine(error) + (hint === undefined ? '' : `hint: ${escapeControls(hint)}\n`)
    return { stdout: errorBlock(error.status, error.message, encoding), stderr, status: EXIT.refused }
  }
  if (!(error instanceof TransportError)) return reportLocal(error)
  if (error.answered) {
    const status = error.code === 'ERR_TIMEOUT' ? EXIT.timedOut : EXIT.failed
    const hint = error.advice === undefined ? '' : `hint: ${escapeControls(error.advice)}\n`
    return { stdout: '', stderr: `error : ${escapeControls(error.message)}\n${hint}`, status }
  }
  const hint = `hint: ${escapeControls(error.next)}\n`
  if (encoding === 'table' || encoding === 'wide') {
    return { stdout: '', stderr: `error: ${escapeControls(plainReason(error.message))}\n${hint}`, status: EXIT.failed }
  }
  const stderr = plainLine(error) + hint
  return { stdout: errorBlock(0, error.message, encoding), stderr, status: EXIT.failed }
}

/** Plain reason of an error whose message has the URL of a request. */
function plainLine({ message }: ClusterError): string {
  const reason = plainReason(message)
  return reason === message ? '' : `error : ${escapeControls(reason)}\n`
}

/** Error codes by message, as the REST API does not send codes. */
const CODES_BY_MESSAGE: readonly (readonly [message: RegExp, code: ErrorCode])[] = [
  [/^pin is not part of the pinset/, 'ERR_NOT_PINNED'],
  [/^not enough peers to allocate/, 'ERR_NOT_ENOUGH_PEERS'],
  [/replication_factor_m(in|ax)/, 'ERR_BAD_REPLICATION_FACTOR'],
  [/^cannot repin a CID/, 'ERR_PIN_CONFLICT'],
  [/^the stored pin of \S+ cannot be read/, 'ERR_PIN_UNREADABLE'],
  [/^no link named /, 'ERR_NO_FILE'],
  [/^block \S+ is not available/, 'ERR_CONTENT_UNAVAILABLE'],
  [/^the user .* does not exist$/, 'ERR_UNKNOWN_USER'],
  [/^there is no token with/, 'ERR_UNKNOWN_TOKEN'],
  [/^not found$/, 'ERR_NO_ROUTE'],
  [/in follower mode/, 'ERR_FOLLOWER_MODE'],
  [/^crdt consensus component cannot remove peers/, 'ERR_PEER_REMOVAL'],
  [/\/api\/v0\/.*: connect: /, 'ERR_IPFS_UNAVAILABLE']
]

/** Next step after an error response; undefined if the message is sufficient. */
function hintFor(error: ApiError): string | undefined {
  if (error.message === 'unauthorized: access denied') {
    return 'The peer rejected the credentials. Check the user name and password in --basic-auth or CLUSTER_CREDENTIALS.'
  }
  if (error.message.includes('HTTP request to an HTTPS server')) return 'This port requires TLS. Use --https.'
  // A failed login names its own fix, and the usual one is to log in.
  if (/^unauthorized: the (provider|login|JWT) |the issuer .*of the JWT/.test(error.message)) return undefined
  if (error.status === 401) return error.next
  const known = CODES_BY_MESSAGE.find(([message]) => message.test(error.message))
  return known === undefined ? error.advice : ERRORS[known[1]].next
}

function reportLocal(error: unknown): FailureReport | undefined {
  if (!(error instanceof ClusterError)) return undefined
  return { stdout: '', stderr: `error : ${escapeControls(error.message)}\n`, status: EXIT.failed }
}

function errorBlock(code: number, message: string, encoding: Encoding): string {
  if (encoding === 'json') return formatJson({ code, message })
  // A final newline, as in the plain-text errors of Go servers, cannot forge a line.
  const text = message.endsWith('\n') ? `${escapeControls(message.slice(0, -1))}\n` : escapeControls(message)
  return `An error occurred:\n  Code: ${code}\n  Message: ${text}\n`
}
