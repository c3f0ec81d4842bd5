import { ClusterError, explainFactors, HINTED_CODES, plainReason, withHint } from '@ipfs-cluster/api'
import type { ErrorCode, GivenFactors } from '@ipfs-cluster/api'
import { withControls } from './controls.ts'
import { FACTOR_LABELS } from './labels.ts'

const TOO_SLOW = 'The peer took too long to respond. Try again, or check its log.'

/** Replaces the general hints that name flags or commands where the console has a field, a button or a screen. */
const HINTS: Readonly<Partial<Record<ErrorCode, string | undefined>>> = {
  ERR_BAD_REPLICATION_FACTOR: 'Use 1 or more replicas, or -1 for every peer. The minimum must not exceed the maximum.',
  ERR_NOT_ENOUGH_PEERS: 'Choose fewer replicas or a lower redundancy, or start more peers.',
  ERR_PEER_REMOVAL:
    'Nothing was changed. Drain the peer, stop it, and remove it once it is down. To remove it while it is up, select “Never trust this peer again”.',
  ERR_NOT_PINNED: undefined,
  ERR_UNAUTHORIZED: undefined,
  ERR_UNKNOWN_TOKEN: undefined,
  ERR_UNKNOWN_USER: undefined
}

/** Replaces the messages that must stay as in the Go release, or that name parts of a request. */
const CAUSES: readonly (readonly [RegExp, string])[] = [
  [/not enough peers to allocate CID.*/s, 'Too few peers can store the content'],
  [/cluster\.replication_factor_.*/s, 'The numbers of replicas are invalid'],
  [/^crdt consensus component cannot remove peers/, 'The peer is still up'],
  [/^error decoding (?:the )?request body/, 'A field has a value that the peer cannot use']
]

function causeOf({ message }: Error): string {
  return CAUSES.reduce((text, [pattern, cause]) => text.replace(pattern, cause), plainReason(message))
}

/** Returns a readable message for an error, with the next step to take. */
export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  if (error.name === 'TimeoutError') return TOO_SLOW
  if (!(error instanceof ClusterError)) return error.message
  if (error.code === 'ERR_UNREACHABLE')
    return 'Cannot connect to this peer. Restart it, or open the console of another peer.'
  if (error.code === 'ERR_TIMEOUT') return TOO_SLOW
  const general = error.status === 0 || HINTED_CODES.includes(error.code) ? error.next : undefined
  return withControls(withHint(causeOf(error), error.code in HINTS ? HINTS[error.code] : general))
}

/**
 * Awaits a request with replication factors.
 *
 * @throws Error with the numbers and the labels if the factors are refused, and any other error unchanged
 */
export async function withFactorHint<T>(request: Promise<T>, given: GivenFactors): Promise<T> {
  try {
    return await request
  } catch (cause) {
    if (!(cause instanceof ClusterError)) throw cause
    const hint = explainFactors(cause, given, { min: `“${FACTOR_LABELS.min}”`, max: `“${FACTOR_LABELS.max}”` })
    throw hint === undefined ? cause : new Error(hint, { cause })
  }
}
