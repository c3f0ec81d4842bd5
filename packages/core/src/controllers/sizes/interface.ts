import type { PeerId, Pin, SizedPin } from '@ipfs-cluster/api'
import type { AbortOptions, EventSource, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { KeyedPin } from '../../allocation/recorded-sizes.ts'
import type { Freshness } from '../../consensus/index.ts'
import type { Consensus } from '../../consensus/interface.ts'
import type { Records } from '../../consensus/records/index.ts'
import type { ClusterHoldings } from '../../content/replicas/index.ts'
import type { IpfsConnector } from '../../ipfs/interface.ts'
import type { ClusterEvents } from '../../members/events.ts'
import type { Coordination } from '../../members/coordination.ts'
import type { PeerTable } from '../../members/peer-table.ts'
import type { Statuses } from '../../members/status/statuses.ts'
import type { PinRequests } from '../../operations/requests/index.ts'
import type { PinView } from '../../state/index.ts'

/** The sizes of pins. A size is the total of the distinct blocks of a DAG, in bytes. */
export interface ClusterSizes {
  /** Returns the pins in the same order, each with its size if that is known. */
  attach(pins: readonly Pin[], options?: AbortOptions): Promise<SizedPin[]>
  /** Like {@link attach}, for scans that decode no pins. Shards get no size. */
  bytesOf(pins: readonly KeyedPin[], options?: AbortOptions): Promise<(number | undefined)[]>
  /**
   * Returns how many times each pin is stored: its replicas, or a fraction for an erasure code. Undefined if that code
   * cannot be read.
   */
  overheadsOf(pins: readonly PinView[], options?: AbortOptions): Promise<(number | undefined)[]>
  /**
   * Measures pins of unknown size, records the sizes and yields these pins.
   *
   * @param cid - one pin, which this peer downloads unless it stores the content. Undefined selects the pins that this
   * peer stores, and all sharded pins
   * @throws ClusterError `ERR_NOT_PINNED` if the CID is not in the pinset, `ERR_FOLLOWER_MODE` on a follower,
   *   `ERR_BAD_REQUEST` for a direct or child pin, and `ERR_CONTENT_UNAVAILABLE` after the last pin if some could not
   *   be measured
   */
  measure(cid: CID | undefined, options?: AbortOptions): AsyncIterable<SizedPin>
}

export interface SizesComponents {
  log: Logger
  peerId: PeerId
  events: EventSource<ClusterEvents>
  consensus: Pick<Consensus, 'state'>
  records: Records
  requests: Pick<PinRequests, 'fetches' | 'charge' | 'enforce'>
  ipfs: Pick<IpfsConnector, 'pin' | 'pinStatus' | 'getBlock' | 'dagSize' | 'scrubsItself'>
  statuses: Pick<Statuses, 'status'>
  freshness: Pick<Freshness, 'whyStale'>
  coordination: Pick<Coordination, 'rank' | 'ranking'>
  peerTable: Pick<PeerTable, 'get' | 'members'>
  holdings: Pick<ClusterHoldings, 'lastMissing'>
}
