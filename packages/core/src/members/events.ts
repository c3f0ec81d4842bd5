import type { Alert, AliasEvent, CheckEvent, PeerId, Pin, PinResultEvent } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { PinTrackerEvents } from '../tracker/index.ts'
import type { ErasureEvents } from '../content/shards/index.ts'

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
  /** The IPFS nodes store the minimum number of replicas of a new pin. Listening makes the peer poll new pins. */
  'pin:complete': PinResultEvent
  /** Errors keep a new pin below its minimum number of replicas. The pin can still complete. */
  'pin:failed': PinResultEvent
  /**
   * Like `pin:complete` and `pin:failed`, for the pin request of a user, and with the name and metadata of that
   * request.
   */
  'request:result': { owner: string; type: 'pin:complete' | 'pin:failed'; event: PinResultEvent }
  /** A health check of the cluster or of this peer has changed its state. */
  'check:changed': CheckEvent
  /** The current version of an alias was changed, by any peer. */
  'alias:changed': AliasEvent
  /** A metric expired without a successor. */
  alert: Alert
}
