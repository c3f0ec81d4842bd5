import { messageOf } from '../errors.ts'

/** Maximum length of a reason, which may quote a response. */
const MAX_REASON = 200

/** Matches the errors with which libp2p, Noise, TLS and QUIC report that an unexpected node completed the handshake. */
const OTHER_PEER = /Unexpected ?Peer|does not match expected remote|Dialed peer \w+ but connected to/i

/** The message of the first error that caused a failed dial or request. */
export function dialReason(err: unknown): string {
  let cause: unknown
  if (err instanceof AggregateError) cause = err.errors[0]
  else if (err instanceof TypeError) cause = err.cause
  if (cause !== undefined) return dialReason(cause)
  if (err instanceof Error && OTHER_PEER.test(`${err.name} ${err.message}`)) return 'peer id mismatch'
  const isTimeout = err instanceof Error && ['TimeoutError', 'AbortError'].includes(err.name)
  return isTimeout ? 'timeout' : messageOf(err).slice(0, MAX_REASON)
}
