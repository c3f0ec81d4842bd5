import type { OpenApi } from '../health/index.ts'
import type { PinOptions } from '@ipfs-cluster/api'
import type { DenialsInit } from '../access/denylist/index.ts'
import type { RepairInit } from '../controllers/placement/index.ts'
import type { InvitationsInit } from '../operations/invitations.ts'

/** Settings of a peer, as in the section `cluster` of service.json. Times are in milliseconds. */
export interface ClusterInit extends RepairInit {
  /** Names of the administrators in service.json, which no user can take. @default none */
  reservedUserNames?: readonly string[]
  /**
   * Milliseconds between the removal of the last pin request for a CID and the expiry of its pin.
   *
   * @default 3_600_000
   */
  unpinAfter?: number | undefined
  /** Running time for which the content of a removed pin stays pinned. Followers ignore it. @default 0 */
  trashRetention?: number | undefined
  /** Time for which the IPNS record of an alias is valid. @default 172,800,000 */
  ipnsLifetime?: number | undefined
  /** Human-readable name of the peer. */
  peername: string
  /**
   * Minimum number of replicas of pins that do not specify it; -1 for every peer.
   *
   * @default -1
   */
  replicationFactorMin?: PinOptions['replicationFactorMin']
  /**
   * Maximum number of replicas of pins that do not specify it; -1 for every peer.
   *
   * @default -1
   */
  replicationFactorMax?: PinOptions['replicationFactorMax']
  /**
   * Rely on untrusted peers for storage: their claims count as replicas, and release those of trusted peers.
   *
   * @default false
   */
  pinOnlyOnUntrustedPeers?: boolean | undefined
  /**
   * Locations of `.deny` files.
   *
   * @default none
   */
  denylists?: DenialsInit | undefined
  /** The settings that an invited peer inherits. If absent, this peer cannot invite others. */
  invitations?: InvitationsInit | undefined
  /** The options that should be equal on all peers, as text by their keys in service.json. @default none */
  comparedSettings?: Readonly<Record<string, string>>
  /** Name of the cluster, shown in overviews. */
  clusterName?: string
  /**
   * Follow a cluster: the peer does not change the pinset, and does not query other peers for their status.
   *
   * @default false
   */
  followerMode?: boolean
  /**
   * Time between two scans of the pinset for expired pins and missing replicas.
   *
   * @default 300,000
   */
  stateSyncInterval?: number
  /**
   * Time between two retries of failed and missing pins.
   *
   * @default 720,000
   */
  pinRecoverInterval?: number
  /**
   * Time between two checks for changed members.
   *
   * @default 5000
   */
  peerWatchInterval?: number
  /**
   * APIs of this peer that require no credentials, which a health check reports.
   *
   * @default none
   */
  openApis?: readonly OpenApi[]
  /**
   * URL of the REST API of this peer, for clients that discover peers. A follower does not advertise it.
   *
   * @default none
   */
  advertiseUrl?: string | undefined
  /**
   * Leave the cluster and delete the pinset of this peer when it stops.
   *
   * @default false
   */
  leaveOnShutdown?: boolean
}

/** Part of the pubsub topic of the CRDT, which separates clusters with the same secret. */
export const DEFAULT_CLUSTER_NAME = 'ipfs-cluster'

/** The part of the protocol names that keeps clusters with one secret apart. The default name adds none. */
export function protocolScope(clusterName = DEFAULT_CLUSTER_NAME): string | undefined {
  return clusterName === DEFAULT_CLUSTER_NAME ? undefined : clusterName
}
