import { absentable, boolean, emptyMeans, list, record, text, unsigned, word } from '../json/codec.ts'
import { multiaddr, peerId, time } from '../json/kinds.ts'
import { field, optional, storedStruct, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** Prefix of every invitation token, which secret scanners can search for. */
export const INVITATION_PREFIX = 'icj_'

/** The tags that operators have set for a peer. They override the tags in the configuration of the peer. */
export interface AssignedTags extends Infer<typeof AssignedTags> {}

export const AssignedTags = storedStruct('AssignedTags', {
  /** Number of changes. The highest version wins. */
  version: field('version', unsigned),
  /** Values by the name of the tag. */
  tags: field('tags', record(text))
})

/**
 * The scheduling states of a peer.
 * - `maintenance`: The peer may be offline without a reallocation of its pins.
 * - `cordon`: The peer keeps its pins, and gets no new pins.
 * - `drain`: The pins of the peer are moved to other peers, so that the peer can be removed.
 * - `left`: The peer was removed, so it is not reported as missing. The state has no effect once the peer is back
 *   online.
 * - `lost`: An imported pinset lists the peer, but the peer has not been online since. Its pins are reallocated if it
 *   does not return.
 * - `none`: The state was cleared. This entry is kept for a while, so that a peer that was offline does not restore an
 *   old state.
 */
export type SchedulingKind = (typeof SCHEDULING_KINDS)[number]
const SCHEDULING_KINDS = ['none', 'maintenance', 'cordon', 'drain', 'left', 'lost'] as const

/** The scheduling state of a peer, as the peers share it. */
export interface SchedulingFact extends Infer<typeof SchedulingFact> {}

export const SchedulingFact = storedStruct('SchedulingFact', {
  /** Version of the state. The highest version wins. */
  version: field('version', unsigned),
  /** Kind of the state. A newer release can add other kinds. */
  kind: field('kind', word(...SCHEDULING_KINDS)),
  /** Time when the state was set, in Unix milliseconds, by the clock of the peer that set it. */
  at: field('at', unsigned),
  /** Time when the state ends, in Unix milliseconds, or 0 if it does not end. */
  until: optional('until', unsigned),
  /** True if a drain may reduce pins to their minimum number of replicas when there are too few other peers. */
  toMinimum: optional('to_minimum', boolean),
  /** Number of pins on the peer when its drain began. */
  pins: optional('pins', absentable(unsigned))
})

/**
 * Returns the effective scheduling state. An unknown state acts as `cordon`: the peer keeps its pins, and gets no new
 * pins.
 */
export function schedulingKindOf({ kind }: Pick<SchedulingFact, 'kind'>): SchedulingKind {
  return SCHEDULING_KINDS.find((each) => each === kind) ?? 'cordon'
}

/**
 * The settings that all peers of a cluster share. Except for tags and scheduling states, entries can be added but not
 * removed.
 */
export interface ClusterFacts extends Infer<typeof ClusterFacts> {}

export const ClusterFacts = storedStruct('ClusterFacts', {
  /** Number of the last `access new-epoch`. If it is not 0, only the peers in `trusted` are trusted. */
  epoch: optional('epoch', unsigned),
  /** Peers that were invited or trusted, in addition to those in the configuration. */
  trusted: optional('trusted', list(peerId)),
  /** Followers that a production cluster has invited. Followers with a storage budget get additional replicas. */
  followers: optional('followers', list(peerId)),
  /** Peers that are never trusted again. */
  revoked: optional('revoked', list(peerId)),
  /** True in a production cluster: the secret alone grants no trust, and removing a peer revokes it. */
  requiresInvitation: optional('requires_invitation', boolean),
  /** True if the APIs refuse requests without credentials. */
  requiresCredentials: optional('requires_credentials', boolean),
  /** True if peers with a public embedded IPFS node get no content. */
  isPrivate: optional('private', boolean),
  /** Features that `peers upgrade` has required of all peers, each with the version that made it a requirement. */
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
  /**
   * Additional addresses of the inviting peer, such as its public address if it is behind NAT. The new peer tries them
   * first.
   */
  addresses: optional('addresses', list(multiaddr))
})

/** An invitation for one peer. */
export interface Invitation extends Infer<typeof Invitation> {}

export const Invitation = struct('Invitation', {
  /** ID of the invitation in the list of tokens. Revoking that token cancels the invitation. */
  id: field('id', text),
  /** Addresses of the inviting peer that the token contains. */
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
  /** Tags to set. An empty value restores the value from the configuration of the peer. */
  tags: optional('tags', record(emptyMeans(text, 'The value from the configuration'))),
  /** Trusts the peer. Requires the role `admin`. To withdraw trust, remove the peer. */
  trust: optional('trust', boolean)
})

/**
 * Parses tags in the form `NAME=VALUE`.
 *
 * @throws RangeError if a tag is malformed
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
