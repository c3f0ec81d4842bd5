import { ClusterError, ERRORS } from '@ipfs-cluster/api'
import type { ErrorCode } from '@ipfs-cluster/api'
import { inferCode } from './go-errors.ts'

interface AdviceOptions extends ErrorOptions {
  /** Suggested fix that overrides the general advice for the error code. */
  advice?: string
}

interface ApiErrorOptions extends AdviceOptions {
  /** The code that the server has sent. @default inferred from the status and the message */
  code?: string | undefined
}

/** The syntax of all error codes, including the codes of later versions. */
const CODE = /^ERR_[A-Z0-9_]{1,64}$/

/** The server responded with an error, or ended a stream with one. */
export class ApiError extends ClusterError {
  /** The error code. An unknown code from a newer peer is preserved unchanged. */
  override readonly code: ErrorCode
  /** HTTP status of the response; for an error at the end of a stream, 413 if it is `ERR_TOO_LARGE`, or else 500. */
  override readonly status: number
  /** Suggested fix that overrides the general advice for the error code. */
  readonly advice: string | undefined

  constructor(status: number, message: string, { code = '', ...options }: ApiErrorOptions = {}) {
    const inferred = inferCode(status, message)
    // A proxy may respond with nothing but a status.
    const reason = message.trim() === '' ? `the server has responded with status ${status} and no message` : message
    super(inferred, reason, options)
    this.name = 'ApiError'
    this.code = CODE.test(code) ? (code as ErrorCode) : inferred
    this.status = status
    this.advice = options.advice
  }

  override get next(): string {
    if (this.advice !== undefined) return this.advice
    return Object.hasOwn(ERRORS, this.code)
      ? super.next
      : 'Look up the code in the documentation of the version that the peer runs.'
  }
}

/** True for an ApiError with one of the given codes. */
export function hasCode(error: unknown, ...codes: readonly ErrorCode[]): boolean {
  return error instanceof ApiError && codes.includes(error.code)
}

/** The reason for a missing or incomplete response. */
export type TransportErrorCode =
  | 'ERR_UNREACHABLE'
  | 'ERR_TIMEOUT'
  | 'ERR_TLS'
  | 'ERR_WRONG_SECRET'
  | 'ERR_BAD_RESPONSE'
  | 'ERR_UNREADABLE'

/** There was no valid response. The status is 0, as in the Go release. */
export class TransportError extends ClusterError {
  declare readonly code: TransportErrorCode
  /** True if the response had started, in which case the server may have carried out the request. */
  readonly answered: boolean
  /** Suggested fix that overrides the general advice for the error code. */
  readonly advice: string | undefined

  constructor(code: TransportErrorCode, message: string, options: AdviceOptions & { answered?: boolean } = {}) {
    super(code, message, options)
    this.name = 'TransportError'
    this.answered = options.answered ?? false
    this.advice = options.advice
  }

  override get next(): string {
    return this.advice ?? super.next
  }
}

/** The connection ended before the response was complete. The message is that of the Go release. */
export class TruncatedError extends TransportError {
  constructor(options: AdviceOptions = {}) {
    super('ERR_BAD_RESPONSE', 'unexpected EOF', { ...options, answered: true })
  }
}

/**
 * The peer is frozen or cut off: for 60 seconds, it has responded neither to a request nor to probes on other
 * connections. The code is `ERR_UNREACHABLE`.
 */
export class StallError extends TransportError {
  /** True if the request is a change that was sent. The peer may have applied it, or may do so when it recovers. */
  readonly isOutcomeUnknown: boolean

  constructor(message: string, { answered, isOutcomeUnknown }: { answered: boolean; isOutcomeUnknown: boolean }) {
    const outcome = isOutcomeUnknown ? '; the change was sent, so its outcome is unknown' : ''
    const next = isOutcomeUnknown
      ? 'Before you repeat the change, check whether it took effect.'
      : 'Then try again, or use another peer.'
    const advice = `The peer is frozen or cut off. Check its process and the network. ${next}`
    super('ERR_UNREACHABLE', message + outcome, { answered, advice })
    this.name = 'StallError'
    this.isOutcomeUnknown = isOutcomeUnknown
  }
}
