import type { PeerId } from '@ipfs-cluster/api'
import type { ProtocolNetwork } from '@ipfs-cluster/p2p'
import type { AbortOptions, ComponentLogger, Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { BlockReader } from '../blocks/blockstore.ts'
import type { BaseChunk, BaseRequest, DeltaSource, HistoryReport } from '../sync/interface.ts'

/** The compacted history of this peer, as served to other peers. */
export interface LocalHistory {
  report(blocks: readonly CID[]): Promise<HistoryReport>
  base(request: BaseRequest, options: AbortOptions): AsyncIterable<BaseChunk>
}

/** The delta DAG of this peer, as served to other peers. */
export interface LocalDag {
  readonly blocks: BlockReader
  /** If absent, requests for a base are refused. */
  readonly history?: LocalHistory
  /** Blocks that no other block links. */
  readonly heads: readonly CID[]
  /** True if the peer may add to the DAG. */
  isTrusted(peer: PeerId): boolean
}

/** Fetches delta blocks from connected peers, and serves this peer's blocks to them. */
export interface DeltaExchange extends Required<DeltaSource>, Startable {}

/** Options of the exchange. */
export interface DeltaExchangeInit {
  /**
   * Set to false to use bitswap only, as Go peers do.
   *
   * @default true
   */
  useDeltasProtocol?: boolean
  /**
   * Makes the set private: blocks travel only between peers that trust each other, over this protocol and without Bitswap.
   * A host can serve one public set and any number of private sets.
   *
   * @default every connected peer can read the set
   */
  privateProtocol?: string
  /**
   * Is appended to the name of the protocol, so that replicas of other sets on the same network cannot connect.
   *
   * @default none
   */
  scope?: string | undefined
}

/** Components that the exchange uses. */
export interface DeltaExchangeComponents {
  /** Must be started before the exchange. */
  network: ProtocolNetwork
  /** Returns the DAG to serve. This is a function, because the replica with the DAG needs the exchange itself. */
  dag: () => LocalDag
  logger: ComponentLogger
}
