import { ClusterError, plainReason } from '@ipfs-cluster/api'

/** Returns a readable message for an error, with the next step to take. */
export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  if (!(error instanceof ClusterError)) return error.message
  if (error.code === 'ERR_UNREACHABLE')
    return 'Cannot connect to this peer. Restart it, or open the console of another peer.'
  if (error.code === 'ERR_TIMEOUT') return 'The peer took too long to respond. Try again, or check its log.'
  const reason = plainReason(error.message)
  return error.status === 0 ? `${reason}. ${error.next}` : reason
}
