import { ClusterError } from '@ipfs-cluster/api'

/** True if a call failed because the other peer does not trust this one. */
export function isRefusal(err: unknown): boolean {
  return err instanceof ClusterError && err.code === 'ERR_NOT_TRUSTED'
}
