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
 * Formats the error of a request (docs/dev/spec/ctl.md#6-errors-and-exit-codes). The formats of the Go release have a
 * block on standard output, which scripts parse. Tables have a line on standard error, like all other errors.
 *
 * @returns undefined for other errors
 */
export function reportFailure(error: unknown, encoding: Encoding): FailureReport | undefined {
  if (!(error instanceof ClusterError)) return undefined
  const block = (code: number, hint: string | undefined, status: number): FailureReport => {
    const reason = plainReason(error.message)
    if (encoding === 'table' || encoding === 'wide') return { stdout: '', stderr: lines(reason, hint), status }
    // The block has the URL of the request, which hides the reason. A certificate error is clear without a repetition.
    const isClear = reason === error.message || error.message.includes('tls: failed to verify certificate')
    const stderr = lines(isClear ? undefined : reason, hint)
    return { stdout: errorBlock(code, error.message, encoding), stderr, status }
  }
  if (error instanceof ApiError) return block(error.status, hintFor(error), EXIT.refused)
  if (!(error instanceof TransportError)) return { stdout: '', stderr: lines(error.message), status: EXIT.failed }
  if (!error.answered) return block(0, error.next, EXIT.failed)
  const status = error.code === 'ERR_TIMEOUT' ? EXIT.timedOut : EXIT.failed
  return { stdout: '', stderr: lines(error.message, error.advice), status }
}

function lines(reason: string | undefined, hint?: string): string {
  const first = reason === undefined ? '' : `error : ${escapeControls(reason.trimEnd())}\n`
  return hint === undefined ? first : `${first}hint: ${escapeControls(hint)}\n`
}

/** Error codes by message, as the REST API does not send codes. */
const CODES_BY_MESSAGE: readonly (readonly [message: RegExp, code: ErrorCode])[] = [
  [/^pin is not part of the pinset/, 'ERR_NOT_PINNED'],
  [/^not enough peers to allocate/, 'ERR_NOT_ENOUGH_PEERS'],
  [/replication_factor_m(in|ax)/, 'ERR_BAD_REPLICATION_FACTOR'],
  [/^cannot repin a CID/, 'ERR_PIN_CONFLICT'],
  [/^the stored pin of \S+ cannot be read/, 'ERR_PIN_UNREADABLE'],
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
  if (error.message.startsWith('no link named ')) return 'Check the path with "ipfs-cluster-ctl ls".'
  const known = CODES_BY_MESSAGE.find(([message]) => message.test(error.message))
  return known === undefined ? error.advice : ERRORS[known[1]].next
}

function errorBlock(code: number, message: string, encoding: Encoding): string {
  if (encoding === 'json') return formatJson({ code, message })
  // A final newline, as in the plain-text errors of Go servers, cannot forge a line.
  const text = message.endsWith('\n') ? `${escapeControls(message.slice(0, -1))}\n` : escapeControls(message)
  return `An error occurred:\n  Code: ${code}\n  Message: ${text}\n`
}
