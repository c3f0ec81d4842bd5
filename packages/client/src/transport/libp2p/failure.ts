import { messageOf } from '@ipfs-cluster/runtime'
import { TransportError } from '../../errors.ts'
import type { PeerTarget } from './target.ts'

/** Circumstances of a failed dial. */
export interface FailedDial extends PeerTarget {
  /** True if a connection was established, before the remote peer was verified. */
  readonly hasConnected: boolean
  readonly hasSecret: boolean
}

const CAUSES: readonly (readonly [RegExp, string])[] = [
  [/ECONNREFUSED/, 'connection refused'],
  [/EHOSTUNREACH/, 'no route to host'],
  [/ENETUNREACH/, 'network is unreachable'],
  [/ENOTFOUND|EAI_AGAIN|ENODATA|DNSQueryFailed/, 'no such host'],
  [/NoValidAddresses|no valid addresses|No transport available/i, 'the peer has no TCP or WebSocket address'],
  [/does not match expected remote|Payload identity key|UnexpectedPeer/i, 'peer ID mismatch'],
  [/TimeoutError|timed? ?out|aborted due to timeout/i, 'timed out']
]

/** The error of a failed dial. */
export function dialFailed(cause: unknown, { address, name, hasConnected, hasSecret }: FailedDial): TransportError {
  const errors: unknown[] = cause instanceof AggregateError && cause.errors.length > 0 ? cause.errors : [cause]
  const meanings = errors.map(meaningOf)
  const dialled = `failed to dial ${name} (${address})`
  if (hasConnected && !meanings.includes('peer ID mismatch')) {
    const reason = hasSecret
      ? 'the peer uses a different cluster secret or no secret'
      : 'the peer is in a private network and requires the cluster secret'
    return new TransportError('ERR_WRONG_SECRET', `${dialled}: ${reason}`, { cause })
  }
  const reasons = errors.map((error, i) => meanings[i] ?? messageOf(error))
  return new TransportError('ERR_UNREACHABLE', `${dialled}: ${[...new Set(reasons)].join('; ')}`, { cause })
}

/** The error of a connected peer that refused the stream. */
export function streamFailed(cause: unknown, protocol: string): TransportError {
  const isUnknown = cause instanceof Error && cause.name === 'UnsupportedProtocolError'
  const reason = isUnknown ? `protocols not supported: [${protocol}]` : messageOf(cause)
  return new TransportError('ERR_UNREACHABLE', `failed to open stream: ${reason}`, { cause })
}

function meaningOf(error: unknown): string | undefined {
  const code = error instanceof Error && 'code' in error ? String(error.code) : ''
  const words = error instanceof Error ? `${error.name} ${error.message} ${code}` : String(error)
  return CAUSES.find(([pattern]) => pattern.test(words))?.[1]
}
