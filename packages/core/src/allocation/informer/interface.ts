import type { AbortOptions } from '@ipfs-cluster/runtime'

/** A measured value of a peer. */
export interface Reading {
  name: string
  value: string
  /**
   * Ranks peers by this metric; greater is better.
   *
   * @default 0n
   */
  weight?: bigint
  /**
   * True if equal values form a group instead of a ranking.
   *
   * @default false
   */
  partitionable?: boolean
}

/** Measures a property of this peer for the other peers. */
export interface Informer {
  readonly name: string
  /** Milliseconds for which a reading is valid; it is renewed after half of that. */
  readonly ttl: number
  /** Returns valid readings only. An error causes an earlier retry. */
  read(options?: AbortOptions): Promise<Reading[]>
}
