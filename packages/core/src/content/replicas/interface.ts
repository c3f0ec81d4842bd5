import type { IpfsRepoStat, PeerId, PinInfo, StatusFilter } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { NodePinning } from '../../ipfs/index.ts'
import type { Block } from '../../ipfs/interface.ts'
import type { Holdings, MemberEntry } from '../../tracker/index.ts'
import type { Holders } from './holders.ts'
import type { PastHolders } from './holder-state.ts'

/** A peer's report about its IPFS node. The lists are empty unless the node is `up`. */
export interface PeerHoldings extends Holdings {
  /** See `NodeAvailability`. */
  node: string
  /** See `NodePinning`. Absent if it is `ok`, and for a Go peer. */
  pinning?: string | undefined
  /** True if the node cannot store further content. */
  isFull: boolean
  /** True if writes fail beyond the free space that the peer reports. */
  isLimited?: boolean | undefined
  /** True if any replica may be damaged, because samples fail or the record of damage is full. @default false */
  isInDoubt?: boolean | undefined
  /** True if the peer may lack changes of the pinset, so that it cannot report their pins as missing. */
  isBehind: boolean
  /**
   * Unix milliseconds since which the peer cannot store the changes of the pinset, usually because its disk is full.
   */
  mergeFailedAt?: number | undefined
  /** The load of the peer. Absent for a Go peer, and unless the node is `up`. */
  load?: PeerLoad | undefined
  /**
   * Drained peers for which the peer has verified its pins allocated everywhere. Absent for a Go peer and a follower.
   */
  verifiedDrains?: PeerId[] | undefined
  /** Pins of other peers that the node holds provisionally, after an upload. Absent if there are none. */
  provisional?: string[] | undefined
  /** See `AcceptedPins`. Absent if there are none. */
  accepted?: AcceptedGroup[] | undefined
  /**
   * A random word that changes when the peer finds its datastore empty or outdated. Such a peer receives its pins
   * again, and lists them as unfetched although it may have completed them before.
   */
  incarnation?: string | undefined
  /** Keys of the pins whose content was stored once: `LostPins` and `CompletedPins`. @default none */
  lost?: string[] | undefined
  /** Unix seconds of the accepted losses that no pin on the peer needs, not even in its trash. @default none */
  unusedLosses?: number[] | undefined
}

/** Incomplete pins that were accepted by CID. */
export interface AcceptedGroup extends PastHolders {
  keys: string[]
}

/** Figures for the trends of a peer. They are sent with its holdings, so they need no requests of their own. */
export interface PeerLoad {
  /** Size of the IPFS repository. */
  bytes: number
  /** Pins and unpins that are queued or in progress. */
  queued: number
  /** Pins and unpins that failed and will be retried. */
  failed: number
}

export interface HoldingsOptions extends AbortOptions {
  /**
   * The CRDT heads of the caller. A peer that lacks them fetches them, and is behind until it has merged them.
   * Otherwise it would not notice a lost broadcast until the next one.
   *
   * @default none
   */
  heads?: readonly CID[]
}

/** Calls to a peer whose holdings are polled. */
export interface HoldingsSource {
  /** @returns undefined for a Go peer, whose holdings follow from the other calls */
  holdings(options?: HoldingsOptions): Promise<PeerHoldings | undefined>
  list(filter: StatusFilter, options?: AbortOptions): AsyncIterable<readonly MemberEntry[]>
  status(cid: CID, options?: AbortOptions): Promise<PinInfo>
  repoStat(options?: AbortOptions): Promise<IpfsRepoStat>
  putBlocks(blocks: Iterable<Block>, options?: AbortOptions): Promise<void>
}

/** The report of a peer from when its IPFS node was last up. Pins are given by their keys in the pinset. */
export interface LastReport {
  readonly missing: ReadonlySet<string>
  /** Pins that the peer may retain. Undefined if it could not list them all, or the local peer has restarted since. */
  readonly retained: ReadonlySet<string> | undefined
}

/** Reports which pins the IPFS nodes of the cluster hold. */
export interface ClusterHoldings {
  /** Returns the holdings as of the last poll. Makes no calls. Pins that have changed since are unknown. */
  latest(): Holders
  /** Polls the peers now. The holdings of peers that do not respond within two seconds are unknown. */
  refresh(options?: AbortOptions): Promise<Holders>
  /** Peers that cannot store further content, as of the last poll. */
  fullPeers(): readonly PeerId[]
  /** Peers whose IPFS nodes cannot change pins for this reason, as of the last poll. */
  peersThatAre(pinning: Exclude<NodePinning, 'ok'>): readonly PeerId[]
  /**
   * Milliseconds for which a peer has reported that its IPFS node is `failing`, without past downtime; 0 if it has not.
   */
  failingFor(peer: PeerId): number
  /** See {@link PeerHoldings.mergeFailedAt}, as of the last poll. Such a peer counts as full. */
  mergeFailedAt(peer: PeerId): number | undefined
  /** Trusted peers that hold a pin although it is allocated to others, as of the last poll. */
  retainersOf(key: string): PeerId[]
  /** Polls these peers as well, even if they are not trusted: erasure-coded shards are allocated to them. */
  addShardHolders(peers: Iterable<PeerId>): void
  /** Milliseconds for which a peer has reported that its IPFS node is not up; 0 if it is, or if that is unknown. */
  nodeDownFor(peer: PeerId): number
  /**
   * Keys of the pins of which a peer had no replica, not even a damaged one, when its IPFS node was last up. Kept while
   * the peer is down, also across restarts.
   */
  lastMissing(peer: PeerId): ReadonlySet<string>
  /** Keys of the pins whose replicas were damaged or failed when the IPFS node of an online peer was last up. */
  lastFailed(peer: PeerId): ReadonlySet<string>
  /**
   * Returns the last report of a peer. Reports of recent peers are kept even after all their pins are reallocated.
   * Undefined if this peer has seen no report.
   */
  lastReport(peer: PeerId): LastReport | undefined
}
