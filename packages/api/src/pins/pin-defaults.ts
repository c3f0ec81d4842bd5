import type { CID } from 'multiformats/cid'
import type { Pin, PinOptions } from './pin.ts'
import { Time } from '../time.ts'

/**
 * Returns the default pin options: recursive, with the replication factors of the peer's configuration, and no expiry.
 */
export function defaultPinOptions(): PinOptions {
  return {
    replicationFactorMin: 0,
    replicationFactorMax: 0,
    name: '',
    mode: 'recursive',
    shardSize: 0,
    userAllocations: null,
    expireAt: Time.ZERO,
    metadata: null,
    pinUpdate: null,
    origins: null
  }
}

/** A recursive data pin with default options and the current time. */
export function emptyPin(cid: CID): Pin {
  return pinWithOptions(cid, defaultPinOptions())
}

/** A data pin with these options and the current time; `maxDepth` follows from the mode. */
export function pinWithOptions(cid: CID, options: PinOptions): Pin {
  return {
    ...options,
    cid,
    type: 'pin',
    allocations: [],
    maxDepth: options.mode === 'direct' ? 0 : -1,
    reference: null,
    timestamp: Time.now()
  }
}
