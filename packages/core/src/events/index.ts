import type { Alert, AliasEvent, PeerId, Pin } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { PinTrackerEvents } from '../pintracker/index.ts'
import type { ErasureEvents } from '../shards/index.ts'

/** Events of a peer. */
export interface ClusterEvents extends PinTrackerEvents, ErasureEvents {
  /** The peer is READY. */
  ready: { peerId: PeerId; ipfsId: PeerId }
  /** The other members have removed this peer from the cluster. It has to be stopped. */
  removed: { peerId: PeerId }
  /** The consensus cannot continue, for example because the disk is full. The peer has to be restarted. */
  halted: { reason: string }
  /** A pin was added or changed, by any peer. */
  'pin:put': { pin: Pin }
  /** A pin was removed, by any peer. */
  'pin:delete': { cid: CID }
  /** The current version of an alias was changed, by any peer. */
  'alias:changed': AliasEvent
  /** A metric expired without a successor. */
  alert: Alert
}
