import type { CID } from 'multiformats/cid'
import type { GlobalPinInfo } from '../pins/pin-info.ts'
import type { Pin } from '../pins/pin.ts'
import type { PeerId } from '../identifiers/peer.ts'
import type { Time } from '../time.ts'

/** A current or former member of the cluster, as the contacted peer knows it, without calls to other peers. */
export interface KnownPeerInfo {
  id: PeerId
  peername: string
  /** True if its metrics have expired. */
  isGone: boolean
  /** Time of its last metric. */
  lastSeen: Time
  /** Kind of its {@link PeerMarkInfo}; empty if it has none. */
  mark: string
  /** Number of pins allocated to it, without those that every peer holds. */
  pins: number
}

/** Descriptions of marked peers, by the kind of the mark. */
export const MARK_WORDS: Readonly<Record<string, string>> = {
  maintenance: 'under maintenance',
  cordon: 'cordoned',
  drain: 'drained',
  lost: 'named by an imported pinset, and not seen'
}

/**
 * State that an operator gave a peer: under maintenance, cordoned, drained; or `lost`, for a peer that an imported
 * pinset names and nobody has seen.
 */
export interface PeerMarkInfo {
  peer: PeerId
  /** `maintenance`, `cordon` or `drain`. */
  kind: string
  at: Time
  /** When the mark expires; zero: never. */
  until: Time
  /** For a drain: the peer may be left as soon as its pins have their minimum of copies. */
  toMinimum: boolean
}

/** Progress of a drain, over the whole pinset. */
export interface DrainProgressInfo {
  peer: PeerId
  /** Pins allocated to the peer when the drain began; 0 if unknown. */
  total: number
  /** Pins still allocated to the peer, and then those that it retains. At 0 it can be removed. */
  left: number
  moving: number
  everywhere: number
  /** Known reasons why pins have not moved yet, each with what to do about it. */
  reasons: string[]
  /** The first pins that are left, each with the reason. */
  blocking: BlockingPinInfo[]
  /** The first pins that were moved without a confirmation, because no peer has their content. */
  neverHeld: CID[]
}

/** A pin that a drain waits for. */
export interface BlockingPinInfo {
  cid: CID
  reason: string
}

/** Content that a peer keeps until the peers that it is allocated to have confirmed their replicas. */
export interface RetainedPinInfo {
  cid: CID
  peer: PeerId
}

/** A pin that is removed once the pin that replaces it has its minimum of replicas. */
export interface ReplacementInfo {
  from: CID
  to: CID
  /** Why the new pin is not confirmed yet; empty before the first check. */
  reason: string
}

/** Progress of the repair of pins that lost copies with peers that are gone. */
export interface RepairProgressInfo {
  gone: PeerId[]
  placed: number
  trimmed: number
  waiting: number
  failed: number
  reasons: string[]
}

/** The move of a pin from one peer to another. */
export interface MoveInfo {
  cid: CID
  from: PeerId
  to: PeerId
}

/** Moves that even out the used space of the peers. */
export interface RebalancePlanInfo {
  moves: MoveInfo[]
  /** Bytes used on each peer. */
  before: Record<PeerId, number>
  after: Record<PeerId, number>
  /** Capacity of each peer in bytes, where it is known. */
  capacity?: Record<PeerId, number> | undefined
  /** False if more moves are needed than one plan holds. */
  isComplete: boolean
}

/** Progress of a rebalancing. */
export interface RebalanceProgressInfo {
  /** `idle`, `running` or `stopping`. */
  state: string
  total: number
  done: number
  moving: number
  failed: number
  reasons: string[]
}

/** Progress of replicating the changes of other peers. */
export interface SyncProgressInfo {
  /** `complete`, `syncing`, `incomplete` or `repairing`. */
  state: string
  height: number
  reached: number
  highestHeight: number
  merged: number
  missing: number
  /** Missing changes that no connected peer has. */
  unavailable: number
  /** Changes merged per second. */
  rate: number
  /** Since when the cluster has had no leader, so that the pinset cannot be changed; absent while there is one. */
  noLeaderSince?: Time
  /** Unreachable members without which no leader can be elected; absent while there is one. */
  missingPeers?: PeerId[]
}

/** A setting of a peer. */
export interface SettingInfo {
  /** Keys in service.json, separated by dots. */
  key: string
  /** Value in JSON; empty for secrets and passwords. */
  value: string
  /** `default`, the file or URL with the line, or the environment variable. */
  origin: string
  /** Meaning of the setting, in Markdown. */
  doc: string
}

/** Number of pins per status on one peer. */
export interface PinCountsInfo {
  peer: PeerId
  /** By the name of the status; statuses without pins are absent. */
  statuses: Record<string, number>
  /**
   * When the peer last compared the pinset with the pins of its IPFS node. The counts are as of then, plus the changes
   * since. Zero until the node has responded once.
   */
  comparedAt: Time
}

/** Decision of the allocator about one peer. */
export interface PeerVerdictInfo {
  peer: PeerId
  chosen: boolean
  /** Stable identifier, e.g. `current`, `candidate`, `metric-expired`. */
  reason: string
  /** Rank among the `of` ranked peers, from 1; 0 if it was not ranked. */
  rank: number
  of: number
  /** Metric that the reason refers to; empty if none. */
  metric: string
  values: Record<string, string>
  /** The reason as a sentence, with the values. */
  text: string
}

/** Allocations that a pin would get now, with the reasons. */
export interface AllocationInfo {
  outcome: string
  allocations: PeerId[]
  /** Error that pinning would fail with; empty if it would succeed. */
  error: string
  allocateBy: string[]
  peers: PeerVerdictInfo[]
}

/** Status of a pin on all peers, with the reasons for it. */
export interface ExplainedPinInfo extends GlobalPinInfo {
  allocation?: AllocationInfo | undefined
}

/** Result of one line of a batch: a pin or an error. */
export interface BatchResult {
  /** Line number, from 1. */
  line: number
  /** The pin after the change; for an unpin, the pin that was removed. */
  pin?: Pin | undefined
  /** The previous pin, if options of one were overwritten. */
  replaced?: Pin | undefined
  error?: { code: number; message: string } | undefined
}
