import { pickLabels } from '@ipfs-cluster/api'
import type { AddParams, PinOptions } from '@ipfs-cluster/api'

/** Pin options of an add. */
export function pinOptionsOf(params: AddParams): PinOptions {
  return {
    ...pickLabels(params),
    replicationFactorMin: params.replicationFactorMin,
    replicationFactorMax: params.replicationFactorMax,
    mode: 'recursive',
    shardSize: params.shardSize,
    userAllocations: params.userAllocations,
    pinUpdate: null
  }
}
