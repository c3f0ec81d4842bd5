import type { ReplicaCheckInfo } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'

/** Result of verifying and repairing a replica. If `error` is empty, the replica lacks only accepted losses. */
export type ReplicaReading = Pick<
  ReplicaCheckInfo,
  'blocks' | 'size' | 'found' | 'repaired' | 'accepted' | 'damaged' | 'error'
>

export interface VerifyOptions extends AbortOptions {
  /**
   * The ID of a run. Calls with the same ID read a block that their pins share only once.
   *
   * @default a separate run for this call
   */
  run?: string | undefined
}

/** A peer that stores pins. */
export interface ReplicaHolder {
  /**
   * Verifies all blocks of a pin or shard on the peer, and repairs damaged ones. Takes as long as reading them does.
   *
   * @throws ClusterError `ERR_NOT_PINNED` if the peer holds no replica, `ERR_RPC_SERVER` if it is a Go peer
   */
  verify(cid: CID, options?: VerifyOptions): Promise<ReplicaReading>
}
