import { absentable, boolean, choice, integer, list, record, text, unsigned } from '../json/codec.ts'
import { cid, peerId, time } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** Name of an alias without its user. The full name of a user's alias is `USER:NAME`. */
export const ALIAS_NAME = /^(?!.*\.\.)[a-z0-9][a-z0-9._-]{0,62}$/

/** Number of versions that a new alias keeps, including the current one. */
export const DEFAULT_KEEP = 5
export const MAX_KEEP = 100

/** A name that an alias follows. */
export interface FollowedName extends Infer<typeof FollowedName> {}
export const FollowedName = struct('FollowedName', {
  /** IPNS or DNSLink path, such as `/ipns/docs.example.org`. */
  path: field('path', text),
  /** Seconds between two lookups. */
  interval: field('interval', unsigned)
})

/** The earlier version with which a version shares blocks. While it is kept, only the added bytes count toward the quota. */
export interface VersionBase extends Infer<typeof VersionBase> {}
export const VersionBase = struct('VersionBase', {
  /** ID of the pin request of the earlier version. */
  id: field('id', text),
  /** Bytes of the blocks that both versions have. */
  sharedBytes: field('shared_bytes', unsigned),
  /** Bytes of the other blocks of the later version. */
  addedBytes: field('added_bytes', unsigned)
})

/** Makes a pin request a version of an alias. */
export interface AliasTag extends Infer<typeof AliasTag> {}
export const AliasTag = struct('AliasTag', {
  /** Name of the alias, without its user. */
  name: field('name', text),
  /** One more than the highest number that the creating peer had seen. */
  number: field('number', unsigned),
  /** Peer that created the version. */
  peer: field('peer', peerId),
  /** Number of versions to keep while this one is current. */
  keep: field('keep', unsigned),
  /** Requested minimum number of replicas. Omitted for the default. */
  replicationFactorMin: optional('replication_factor_min', integer),
  /** Requested maximum number of replicas. Omitted for the default. */
  replicationFactorMax: optional('replication_factor_max', integer),
  /** Name to follow while this version is the newest. */
  follow: optional('follow', absentable(FollowedName)),
  /** Earlier version with some of the same blocks. Omitted if there is none. */
  base: optional('base', absentable(VersionBase)),
  /** Time when the content had its minimum number of replicas. Omitted until then. */
  readyAt: optional('ready_at', time)
})

/** The reason why an alias cannot follow its name. */
export interface FollowFailure extends Infer<typeof FollowFailure> {}
export const FollowFailure = struct('FollowFailure', {
  /** Version that was the newest at the time. */
  version: field('version', text),
  /** Error message of the first failed attempt. */
  error: field('error', text)
})

/** A version of an alias. */
export interface AliasVersion extends Infer<typeof AliasVersion> {}
export const AliasVersion = struct('AliasVersion', {
  /** Sequence number and a suffix that distinguishes concurrent deployments, such as `7-3f9a1c`. */
  version: field('version', text),
  /** CID of the content. */
  cid: field('cid', cid),
  /**
   * A version is `pending` until it has its minimum number of replicas, or `retrying` if a peer has failed to pin it. It
   * then becomes `current`, and later `previous`. A `failed` version never becomes current.
   */
  state: field('state', choice('a state', ['pending', 'retrying', 'current', 'previous', 'failed'])),
  /** Time when the version was created. */
  created: field('created', time),
  /** Description of the version, such as a commit hash. */
  name: optional('name', text),
  /** Metadata of the version. */
  metadata: optional('metadata', record(text)),
  /** Reason why the version has failed or is still pending. */
  reason: optional('reason', text)
})

/** The access of another user to an alias. */
export interface AliasAccess extends Infer<typeof AliasAccess> {}
export const AliasAccess = struct('AliasAccess', {
  /** True if the user can also add versions. They count toward the quota of the owner. */
  write: optional('write', boolean)
})

/** The record that shares an alias with a user, or ends that. */
export interface ShareRecord extends Infer<typeof ShareRecord> {}
export const ShareRecord = struct('ShareRecord', {
  ...AliasAccess.fields,
  /** A share is in force if its generation is higher than that of the last revocation. */
  generation: field('generation', unsigned)
})

/** A name with its current content and its history. */
export interface Alias extends Infer<typeof Alias> {}
export const Alias = struct('Alias', {
  /** Full name, such as `www`, or `alice:www` for the alias of a user. */
  name: field('name', text),
  /** Current version. Omitted if no version has reached its minimum number of replicas. */
  version: optional('version', absentable(text)),
  /** CID of the current version. */
  cid: optional('cid', absentable(cid)),
  /** Number of versions to keep, including the current one. */
  keep: field('keep', unsigned),
  /** Name that the alias follows. */
  follow: optional('follow', absentable(FollowedName)),
  /** Reason why the alias cannot follow that name. */
  followError: optional('follow_error', text),
  /** Other users who can read the versions. Omitted if there are none. */
  readers: optional('readers', list(text)),
  /** Other users who can read and add versions. Omitted if there are none. */
  writers: optional('writers', list(text)),
  /** In the response to a change, the CID of the version that the request has added. */
  requested: optional('requested', absentable(cid)),
  /** All versions, newest first. */
  versions: field('versions', list(AliasVersion))
})

/** The current version of an alias has changed. */
export interface AliasEvent extends Infer<typeof AliasEvent> {}
export const AliasEvent = struct('AliasEvent', {
  /** Full name of the alias. */
  name: field('name', text),
  /** Current version. Omitted if the alias was removed, or has lost its last version. */
  version: optional('version', absentable(text)),
  /** CID of the current version. */
  cid: optional('cid', absentable(cid))
})

/** A new version of an alias. */
export interface NewAliasVersion extends Infer<typeof NewAliasVersion> {}
export const NewAliasVersion = struct('NewAliasVersion', {
  /** CID, IPFS path or IPNS path of the content. */
  target: field('target', text),
  /** Number of versions to keep, from 1 to 100. The default is the existing setting, or 5 for a new alias. */
  keep: optional('keep', absentable(unsigned)),
  /** Seconds between two lookups of an IPNS target. By default, the target is resolved only once. */
  follow: optional('follow', absentable(unsigned)),
  /** CID that the alias must have. The request also fails while a version with another CID is pending. */
  ifCid: optional('if_cid', absentable(cid)),
  /** Description of the version. */
  name: optional('name', absentable(text)),
  /** Metadata of the version. The entry `policy` selects a placement policy. */
  metadata: optional('metadata', absentable(record(text))),
  /** Minimum number of replicas. Without factors and a policy, those of the previous version apply. */
  replicationFactorMin: optional('replication_factor_min', absentable(integer)),
  /** Maximum number of replicas. */
  replicationFactorMax: optional('replication_factor_max', absentable(integer))
})

/** The version to return to. */
export interface AliasRollback extends Infer<typeof AliasRollback> {}
export const AliasRollback = struct('AliasRollback', {
  /** A version, or only its number. The default is the newest previous version with other content. */
  to: optional('to', absentable(text))
})
