/**
 * Infers the codes of errors that arrive without one, from Go peers and other servers. No other file matches their
 * messages.
 */
import type { ErrorCode } from '@ipfs-cluster/api'

/** The messages of the Go release (docs/dev/spec/rest.md). */
const BY_MESSAGE: readonly (readonly [message: RegExp, code: ErrorCode])[] = [
  [/^pin is not part of the pinset/, 'ERR_NOT_PINNED'],
  [/^not enough peers to allocate/, 'ERR_NOT_ENOUGH_PEERS'],
  [/replication_factor_m(in|ax)/, 'ERR_BAD_REPLICATION_FACTOR'],
  [/^cannot repin a CID/, 'ERR_PIN_CONFLICT'],
  [/in follower mode/, 'ERR_FOLLOWER_MODE'],
  [/^crdt consensus component cannot remove peers/, 'ERR_PEER_REMOVAL'],
  [/\/api\/v0\/.*: connect: /, 'ERR_IPFS_UNAVAILABLE'],
  [/HTTP request to an HTTPS server/, 'ERR_TLS_REQUIRED']
]

const BY_STATUS: Readonly<Record<number, ErrorCode>> = {
  401: 'ERR_UNAUTHORIZED',
  403: 'ERR_FORBIDDEN',
  404: 'ERR_NO_ROUTE',
  405: 'ERR_BAD_METHOD',
  413: 'ERR_TOO_LARGE',
  414: 'ERR_TOO_LARGE',
  429: 'ERR_RATE_LIMIT',
  431: 'ERR_TOO_LARGE',
  503: 'ERR_NOT_READY'
}

export function inferCode(status: number, message: string): ErrorCode {
  if (status < 400) return 'ERR_BAD_RESPONSE'
  const [, code] = BY_MESSAGE.find(([pattern]) => pattern.test(message)) ?? []
  return code ?? BY_STATUS[status] ?? (status < 500 ? 'ERR_BAD_REQUEST' : 'ERR_INTERNAL')
}
