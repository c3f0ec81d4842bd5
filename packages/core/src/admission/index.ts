/**
 * @packageDocumentation
 *
 * Admission control: the one step that every change passes before the peer acts on a user's request. Permissions, quotas
 * and audit logs belong here.
 *
 * Changes that a peer makes itself, such as repair and expiry, skip this step. So do changes from trusted peers, which
 * were admitted by the peer that received the request.
 */
import type { AddParams, PeerId, PinChanges, PinOptions, Redundancy } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'

/** The origin of a request. */
export interface Caller {
  /** API that received the request: `restapi`, `pinsvcapi` or `ipfsproxy`. `library` for calls of the embedding program. */
  readonly api: string
  /** Name of the authenticated user. Undefined if the API has no credentials of its own. */
  readonly user?: string | undefined
}

/** A change that a caller requests. Paths are already resolved. An undefined `cid` stands for all pins. */
export type Change =
  /** Creates or replaces a pin. `options` include those that it inherits from another pin. */
  | { readonly kind: 'pin'; readonly cid: CID; readonly options: PinOptions }
  /** Changes options of an existing pin. */
  | { readonly kind: 'change-pin'; readonly cid: CID; readonly changes: PinChanges }
  | { readonly kind: 'unpin'; readonly cid: CID }
  /** Admitted before the upload, so the CID is not known yet. */
  | { readonly kind: 'add'; readonly params: AddParams }
  | { readonly kind: 'convert'; readonly cid: CID; readonly redundancy: Redundancy }
  | { readonly kind: 'recover' | 'check-shards' | 'repair-shards'; readonly cid: CID | undefined }
  | {
      readonly kind: 'add-peer' | 'remove-peer' | 'maintenance' | 'cordon' | 'drain' | 'uncordon'
      readonly peer: PeerId
    }
  | { readonly kind: 'release'; readonly peer: PeerId; readonly cid: CID | undefined }
  | { readonly kind: 'start-rebalance' | 'stop-rebalance' | 'repo-gc' | 'give-up-sync' | 'set-log-levels' }

/**
 * Decides whether a caller may make a change. To refuse it, throw a ClusterError, usually `ERR_FORBIDDEN`. Any other
 * error refuses it too. One request can cause several calls, and an admitted change can still fail.
 */
export type AdmissionCheck = (change: Change, caller: Caller, options: AbortOptions) => Promise<void> | void
