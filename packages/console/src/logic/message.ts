import { ClusterError, explainFactors, HINTED_CODES, plainReason, withHint } from '@ipfs-cluster/api'
import type { ErrorCode, FactorNames, GivenFactors } from '@ipfs-cluster/api'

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

/** Returns a readable message for an error, with the next step to take. */
export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  if (!(error instanceof ClusterError)) return error.message
  if (error.code === 'ERR_UNREACHABLE')
    return 'Cannot connect to this peer. Restart it, or open the console of another peer.'
  if (error.code === 'ERR_TIMEOUT') return 'The peer took too long to respond. Try again, or check its log.'
  const general = error.status === 0 || HINTED_CODES.includes(error.code) ? error.next : undefined
  return withHint(plainReason(error.message), error.code in HINTS ? HINTS[error.code] : general)
}

/**
 * Awaits a request with replication factors.
 *
 * @param names - the labels of the fields that contain them
 * @throws Error with the numbers and the labels if the factors are refused, and any other error unchanged
 */
export async function withFactorHint<T>(request: Promise<T>, given: GivenFactors, names: FactorNames): Promise<T> {
  try {
    return await request
  } catch (cause) {
    if (!(cause instanceof ClusterError)) throw cause
    const hint = explainFactors(cause, given, { min: `“${names.min}”`, max: `“${names.max}”` })
    throw hint === undefined ? cause : new Error(withHint(cause.message, hint), { cause })
  }
}
