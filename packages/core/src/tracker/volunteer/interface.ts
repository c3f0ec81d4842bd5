import type { PeerId } from '@ipfs-cluster/api'
import type { Datastore } from '@ipfs-cluster/datastore'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { IpfsConnector } from '../../ipfs/interface.ts'
import type { PinTracker } from '../index.ts'
import type { PinState } from '../../state/index.ts'

/** Settings of a follower that stores only a share of the pins that are allocated to every peer. */
export interface VolunteerInit {
  /** Bytes of pinned content, including the pins that are allocated to this peer by name. */
  budget: number
  /**
   * True if nothing else uses the IPFS node. Otherwise, the peer neither counts nor removes pins that it did not
   * create.
   *
   * @default false
   */
  ownsNode?: boolean
  /**
   * Runs the garbage collection of the IPFS node, which deletes all unpinned blocks.
   *
   * @default false
   */
  collectsGarbage?: boolean
  /**
   * Milliseconds between two checks of whether the share can grow.
   *
   * @default 1000
   */
  interval?: number
  /**
   * False while the pins that the IPFS node already holds must stay outside the budget.
   *
   * @default always true
   */
  mayImport?: () => Promise<boolean>
}

export interface ShareComponents {
  log: Logger
  peerId: PeerId
  state: Pick<PinState, 'get' | 'has' | 'list' | 'count'>
  datastore: Pick<Datastore, 'get' | 'getMany' | 'entries' | 'batch'>
  ipfs: Pick<IpfsConnector, 'pin' | 'unpin' | 'pinName' | 'pinStatus' | 'ready' | 'repoGc' | 'getBlock' | 'dagSize'>
  /** True while changes of the pinset are being fetched from other peers. */
  isBehind: () => boolean
  /** Asks the cluster for the size of a pin in bytes. @default no size is recorded */
  recordedSize?: (cid: CID, options: AbortOptions) => Promise<number | undefined>
  tracker: () => Pick<PinTracker, 'track' | 'recoverAll' | 'lastCounts' | 'operationTotals' | 'checkCollectable'>
}
