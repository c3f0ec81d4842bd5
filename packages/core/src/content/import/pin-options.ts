import type { AddParams, PinOptions } from '@ipfs-cluster/api'

/** Pin options of an add. */
export function pinOptionsOf(params: AddParams): PinOptions {
  return {
    replicationFactorMin: params.replicationFactorMin,
    replicationFactorMax: params.replicationFactorMax,
    name: params.name,
    mode: 'recursive',
    shardSize: params.shardSize,
    userAllocations: params.userAllocations,
    expireAt: params.expireAt,
    metadata: params.metadata,
    pinUpdate: null,
    origins: params.origins
  }
}
