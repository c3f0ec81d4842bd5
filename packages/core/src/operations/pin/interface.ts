import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ChangeOptions } from '../../consensus/interface.ts'

export interface UpdateOptions {
  /** Makes a pin update take the origins and the metadata from the request instead of its source. @default false */
  replacesLabels?: boolean | undefined
}

export interface PinCidOptions extends ChangeOptions, UpdateOptions {
  /**
   * A pin that this one replaces. The old pin is removed once the new one reaches its minimum number of replicas, even
   * if this peer is lost. Pinning it again, or unpinning the new one, cancels the replacement.
   *
   * @default none
   */
  supersedes?: CID | undefined
  /**
   * Set if the content was just stored in the IPFS node of this peer, and has no other source. A new pin then gets a
   * trusted replica, as in an add.
   *
   * @default false
   */
  isAdded?: boolean
}

export interface UnpinCidOptions extends ChangeOptions {
  /** Removes all owners. The role `user` cannot set it. @default false */
  force?: boolean | undefined
  /** Returns or throws as usual, but changes nothing. @default false */
  dryRun?: boolean | undefined
}

export interface ChangePinOptions extends ChangeOptions {
  /**
   * Pins the CID if it is not pinned.
   *
   * @default false
   */
  create?: boolean
}

export interface ResolveOptions extends AbortOptions {
  /**
   * Resolves a path even if it is on a denylist, to find or remove its pin.
   *
   * @default false
   */
  allowDenied?: boolean
}
