import type { AddParams, PeerId } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'

/** The properties of a peer that policies evaluate. */
export interface PeerProfile {
  /** Values by tag name, without the prefix `tag:`. */
  readonly tags: Readonly<Record<string, string>>
  readonly isTrusted: boolean
  /** @default false */
  readonly isDown?: boolean
}

/** The known peers, including those that are down. */
export type PeerProfiles = ReadonlyMap<PeerId, PeerProfile>

/** The options of a request that a policy determines. */
export type PlacementOptions = Partial<
  Pick<AddParams, 'replicationFactorMin' | 'replicationFactorMax' | 'userAllocations' | 'redundancy'>
>

export interface ChangePolicyOptions extends AbortOptions {
  /**
   * Makes the change only if the policy is at this version on this peer. With `null`, only if the policy does not
   * exist.
   * @default no condition
   */
  ifVersion?: string | null | undefined
}
