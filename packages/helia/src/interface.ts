import type { Libp2p } from '@libp2p/interface'
import type { Helia } from 'helia'
import type { ClusterBlockstore } from './cluster-blockstore.ts'

/** A Helia node with libp2p, as `createHelia` returns it. */
export interface HeliaNode extends Helia {
  readonly libp2p: Pick<Libp2p, 'peerId' | 'getMultiaddrs' | 'getConnections' | 'dial'>
}

/** Options of `heliaConnector`. Durations are in milliseconds; 0 disables a timeout. */
export interface HeliaConnectorInit {
  /** The blockstore that was passed to `createHelia`. */
  blockstore: ClusterBlockstore
  /**
   * Bytes that the content of the cluster may use. The peer reports the rest as free space, by which pins are
   * allocated. Like Kubo's `StorageMax`, it is not enforced: set `limits.storage` of the peer for that.
   *
   * @default 10_000_000_000
   */
  storageMax?: number
  /**
   * Longest time without a new block while pinning. If it is too short, pins from slow providers fail.
   *
   * @default 120_000
   */
  pinTimeout?: number
  /**
   * Timeout of reading a block, resolving a path, and connecting to other nodes.
   *
   * @default 300_000
   */
  requestTimeout?: number
  /**
   * Rejects all unpins.
   *
   * @default false
   */
  unpinDisable?: boolean
}
