import { ClusterError } from '@ipfs-cluster/api'
import type { ErrorCode } from '@ipfs-cluster/api'

interface AdviceOptions extends ErrorOptions {
  /** Suggested fix that overrides the general advice for the error code. */
  advice?: string
}

/** The server responded with an error, or ended a stream with one. */
export class ApiError extends ClusterError {
  /** HTTP status of the response; 500 for an error at the end of a stream. */
  override readonly status: number
  /** Suggested fix that overrides the general advice for the error code. */
  readonly advice: string | undefined

  constructor(status: number, message: string, options: AdviceOptions = {}) {
    super(codeOf(status), message, options)
    this.name = 'ApiError'
    this.status = status
    this.advice = options.advice
  }

  override get next(): string {
    return this.advice ?? super.next
  }
}

function codeOf(status: number): ErrorCode {
  if (status < 400) return 'ERR_BAD_RESPONSE'
  if (status === 401 || status === 403) return 'ERR_UNAUTHORIZED'
  if (status === 429) return 'ERR_RATE_LIMIT'
  if (status === 404) return 'ERR_NOT_PINNED'
  return status < 500 ? 'ERR_BAD_REQUEST' : 'ERR_INTERNAL'
}

/** Why there was no response, or an incomplete one. */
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
