import { ClusterError, plainReason } from '@ipfs-cluster/api'
import { texts } from './index.ts'

/** Message of an error for people, with what to do next. */
export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  if (!(error instanceof ClusterError)) return error.message
  if (error.code === 'ERR_UNREACHABLE') return texts.value.noResponse
  if (error.code === 'ERR_TIMEOUT') return texts.value.timeout
  const reason = plainReason(error.message)
  return error.status === 0 ? `${reason}. ${error.next}` : reason
}
