import { absentable, boolean, list, record, text, unsigned, word } from '../json/codec.ts'
import { multiaddr, peerId, time } from '../json/kinds.ts'
import { field, optional, storedStruct, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** Start of every invitation token, which secret scanners can search for. */
export const INVITATION_PREFIX = 'icj_'

/** The tags that operators have set for a peer. They override those in its configuration. */
export interface AssignedTags extends Infer<typeof AssignedTags> {}

export const AssignedTags = storedStruct('AssignedTags', {
  /** Number of changes. The highest version wins. */
  version: field('version', unsigned),
  /** Values by the name of the tag. */
  tags: field('tags', record(text))
})

/**
 * - `maintenance`: the peer may be offline without a reallocation of its pins;
 * - `cordon`: it keeps its pins, and gets no new ones;
 * - `drain`: its pins are moved to other peers, so that it can be removed;
 * - `left`: it has been removed, so nobody misses it; without effect once it is back online;
 * - `lost`: an imported pinset names it, but it has not been online since: its pins are reallocated if it does not return;
 * - `none`: the state was cleared; kept for a while, so that a peer that was offline does not restore an old state.
 */
export type SchedulingKind = (typeof SCHEDULING_KINDS)[number]
const SCHEDULING_KINDS = ['none', 'maintenance', 'cordon', 'drain', 'left', 'lost'] as const

/** The scheduling state of a peer, as the peers share it. */
export interface SchedulingFact extends Infer<typeof SchedulingFact> {}

export const SchedulingFact = storedStruct('SchedulingFact', {
  /** The highest version wins. */
  version: field('version', unsigned),
  /** Kind of the state. A newer version can have further ones. */
  kind: field('kind', word(...SCHEDULING_KINDS)),
  /** Unix milliseconds at which it was set, by the clock of the peer that set it. */
  at: field('at', unsigned),
  /** Unix milliseconds at which it ends; 0 if it does not. */
  until: optional('until', unsigned),
  /** Drain: pins may be reduced to their minimum number of replicas if there are too few other peers. */
  toMinimum: optional('to_minimum', boolean),
  /** Drain: number of pins on the peer when it began. */
  pins: optional('pins', absentable(unsigned))
})

/** The effect of a scheduling state. An unknown one keeps the pins on the peer, and gives it no new ones. */
export function schedulingKindOf({ kind }: Pick<SchedulingFact, 'kind'>): SchedulingKind {
  return SCHEDULING_KINDS.find((each) => each === kind) ?? 'cordon'
}

/** The settings that all peers of a cluster share. Apart from tags and scheduling states, they can only be added. */
export interface ClusterFacts extends Infer<typeof ClusterFacts> {}

export const ClusterFacts = storedStruct('ClusterFacts', {
  /** Number of the last `access new-epoch`. If it is not 0, only the peers in `trusted` are trusted. */
  epoch: optional('epoch', unsigned),
  /** Peers that were invited or trusted, in addition to those in the configuration. */
  trusted: optional('trusted', list(peerId)),
  /** Followers that a production cluster has invited. Those with a storage budget get additional replicas. */
  followers: optional('followers', list(peerId)),
  /** Peers that are never trusted again. */
  revoked: optional('revoked', list(peerId)),
  /** True in a production cluster: the secret alone grants no trust, and removing a peer revokes it. */
  requiresInvitation: optional('requires_invitation', boolean),
  /** True if the APIs refuse requests without credentials. */
  requiresCredentials: optional('requires_credentials', boolean),
  /** True if peers with a public embedded IPFS node get no content. */
  isPrivate: optional('private', boolean),
  /** Features that `peers upgrade` has required of all peers, each with the version that has required it. */
  requiredFeatures: optional('required_features', record(text)),
  /** Tags by peer ID. */
  tags: optional('tags', record(AssignedTags)),
  /** Scheduling states by peer ID. */
  scheduling: optional('scheduling', record(SchedulingFact))
})

/** The request for an invitation. */
export interface InvitationSettings extends Infer<typeof InvitationSettings> {}

export const InvitationSettings = struct('InvitationSettings', {
  /** Tags of the new peer, such as its `region`. */
  tags: optional('tags', record(text)),
  /** Invites a follower, which is not trusted. Requires CRDT consensus with a list of trusted peers. */
  follower: optional('follower', boolean),
  /** Lifetime in seconds, up to a week. Default: one hour. */
  expiresIn: optional('expires_in', absentable(unsigned)),
  /** Further addresses of the inviting peer, such as a public one behind NAT. The new peer tries them first. */
  addresses: optional('addresses', list(multiaddr))
})

/** An invitation for one peer. */
export interface Invitation extends Infer<typeof Invitation> {}

export const Invitation = struct('Invitation', {
  /** ID of the invitation in the list of tokens. Revoking that token cancels the invitation. */
  id: field('id', text),
  /** Addresses of the inviting peer in the token. */
  addresses: field('addresses', list(multiaddr)),
  /** The token. It contains the cluster secret, even after it was used or has expired. */
  token: field('token', text),
  /** Command that creates the new peer with the token. */
  command: field('command', text),
  /** Time when the invitation expires. */
  expires: field('expires', time),
  /** Further steps, such as those for peers that run the Go release. */
  notes: optional('notes', list(text))
})

/** Changes to a peer. */
export interface PeerChanges extends Infer<typeof PeerChanges> {}

export const PeerChanges = struct('PeerChanges', {
  /** Tags to set. An empty value restores the one in the configuration of the peer. */
  tags: optional('tags', record(text)),
  /** Trusts the peer. Requires the role `admin`. To withdraw trust, remove the peer. */
  trust: optional('trust', boolean)
})

/**
 * Parses tags in the form `NAME=VALUE`.
 *
 * @throws RangeError if one has another form
 */
export function parseTags(pairs: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    pairs.map((pair) => {
      const [, name, value = ''] = /^([\w.-]+)=([^=,]*)$/.exec(pair) ?? []
      if (name === undefined) throw new RangeError(`invalid tag ${JSON.stringify(pair)}. Use a form such as region=eu`)
      return [name, value]
    })
  )
}
