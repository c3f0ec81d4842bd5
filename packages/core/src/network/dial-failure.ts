import { ClusterError } from '@ipfs-cluster/api'
import type { Multiaddr } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'

/** Details of a failed dial. */
export interface FailedDial {
  /** The dialled peer or address, as shown to users. */
  target: string
  /** Addresses that were tried. */
  addresses: readonly Multiaddr[]
  /** True if the other side responded, but its first message was invalid. */
  hasWrongSecret: boolean
  /** ID of the peer that has dialled. */
  self?: string
}

/** Patterns of the errors that rule out a wrong secret, each with its meaning. */
const CONNECTION_CAUSES: readonly Cause[] = [
  [/ECONNREFUSED/, 'connection refused'],
  [/EHOSTUNREACH|ENETUNREACH/, 'the network is unreachable'],
  [/ENOTFOUND|EAI_AGAIN/, 'the name cannot be resolved'],
  [/No transport available|no valid addresses|NoValidAddresses/i, 'none of its addresses is TCP or WebSocket'],
  [/dial self|dial to self/i, 'the address belongs to this peer'],
  [/ETIMEDOUT|timed? ?out|TimeoutError|aborted due to timeout/i, 'connection timed out']
]

/** Patterns of the errors that do not rule out a wrong secret. */
const OTHER_CAUSES: readonly Cause[] = [
  [/operation was aborted/, 'connection timed out'],
  [/does not match expected remote|Payload identity key|UnexpectedPeer/i, 'the address belongs to a different peer']
]

type Cause = readonly [RegExp, string]

/** The error of a failed dial, with a cause that users understand. */
export function dialFailure(cause: unknown, { target, addresses, hasWrongSecret, self }: FailedDial): ClusterError {
  const errors: unknown[] = cause instanceof AggregateError && cause.errors.length > 0 ? cause.errors : [cause]
  if (hasWrongSecret && errors.some((error) => meaningOf(error, CONNECTION_CAUSES) === undefined)) {
    return new ClusterError('ERR_WRONG_SECRET', `${target} is reachable, but has a different cluster secret`, { cause })
  }
  const at = addresses.length === 0 ? '' : ` (${addresses.join(', ')})`
  // libp2p also dials the addresses in its own store, where the loopback address of a remote peer leads to this peer.
  const isSelf = (text: string): boolean => /dial self/i.test(text) || (self !== undefined && text.includes(self))
  const remote = errors.filter((error) => !isSelf(messageOf(error)))
  const reasons = new Set(
    (remote.length > 0 ? remote : errors).map(
      (error) => meaningOf(error, [...CONNECTION_CAUSES, ...OTHER_CAUSES]) ?? messageOf(error)
    )
  )
  return new ClusterError('ERR_PEER_UNREACHABLE', `failed to dial ${target}${at}: ${[...reasons].join('; ')}`, {
    cause
  })
}

function meaningOf(error: unknown, causes: readonly Cause[]): string | undefined {
  const text = error instanceof Error ? `${error.name} ${error.message} ${codeOf(error)}` : String(error)
  return causes.find(([pattern]) => pattern.test(text))?.[1]
}

function codeOf(error: Error): string {
  return 'code' in error ? String(error.code) : ''
}
