import { absentable, boolean, choice, emptyMeans, integer, list, record, text, unsigned } from '../json/codec.ts'
import { cid, peerId, time } from '../json/kinds.ts'
import { field, optional, storedStruct, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** Name of an alias without its user. The full name of a user's alias is `USER:NAME`. */
export const ALIAS_NAME = /^(?!.*\.\.)[a-z0-9][a-z0-9._-]{0,62}$/

/** Number of versions that a new alias keeps, including the current one. */
export const DEFAULT_KEEP = 5

/** Maximum number of key IDs of one version. See `AliasTarget.keyIds`. */
export const MAX_KEY_IDS = 16

/** Highest number in a retention rule, which is enough to keep a daily version for a year. */
export const MAX_KEEP = 400

/**
 * The versions that an alias keeps. Any rule can keep a version. Periods are in UTC, and count only if they contain a
 * version.
 */
export interface RetentionRules extends Infer<typeof RetentionRules> {}
export const RetentionRules = struct('RetentionRules', {
  /** Number of newest versions to keep, including the current one. */
  keep: field('keep', unsigned),
  /** Number of days whose newest version is kept. */
  keepDaily: optional('keep_daily', unsigned),
  /** Number of weeks whose newest version is kept. A week begins on Monday. */
  keepWeekly: optional('keep_weekly', unsigned),
  /** Number of months whose newest version is kept. */
  keepMonthly: optional('keep_monthly', unsigned),
  /** Number of years whose newest version is kept. */
  keepYearly: optional('keep_yearly', unsigned)
})

export type RetentionRule = keyof RetentionRules

export const RETENTION_RULES = ['keep', 'keepDaily', 'keepWeekly', 'keepMonthly', 'keepYearly'] as const

/** The name of each rule as a flag and as a query parameter. */
export const RETENTION_OPTIONS = {
  keep: 'keep',
  keepDaily: 'keep-daily',
  keepWeekly: 'keep-weekly',
  keepMonthly: 'keep-monthly',
  keepYearly: 'keep-yearly'
} as const satisfies Record<RetentionRule, string>

/** Changes of retention rules. An omitted rule stays as it is. */
export interface RetentionChanges extends Infer<typeof RetentionChanges> {}
export const RetentionChanges = storedStruct('RetentionChanges', {
  /** Number of newest versions to keep, from 1 to 400. The default is the existing rule, or 5 for a new alias. */
  keep: optional('keep', absentable(unsigned)),
  /** Number of days whose newest version is kept, up to 400, or 0 for none. The default is the existing rule. */
  keepDaily: optional('keep_daily', absentable(unsigned)),
  /** Like `keep_daily`, but counts weeks. */
  keepWeekly: optional('keep_weekly', absentable(unsigned)),
  /** Like `keep_daily`, but counts months. */
  keepMonthly: optional('keep_monthly', absentable(unsigned)),
  /** Like `keep_daily`, but counts years. */
  keepYearly: optional('keep_yearly', absentable(unsigned))
})

/** The stored rules of an alias. */
export interface AliasRules extends Infer<typeof AliasRules> {}
export const AliasRules = storedStruct('AliasRules', {
  ...RetentionRules.fields,
  /** True if the alias rejects plaintext versions. Adding an encrypted version enables this rule. */
  encrypt: optional('encrypt', boolean),
  /** Seconds after the last successful run at which the health check `deadlines` warns. Omitted for no limit. */
  maxAge: optional('max_age', unsigned)
})

/** Changes of the rules of an alias. An omitted rule stays as it is. */
export interface AliasSettings extends Infer<typeof AliasSettings> {}
export const AliasSettings = struct('AliasSettings', {
  ...RetentionChanges.fields,
  /** True to refuse plaintext versions, or false to accept them again. */
  encrypt: optional('encrypt', absentable(boolean)),
  /** Seconds after the last successful run at which the health check `deadlines` warns, or 0 for no limit. */
  maxAge: optional('max_age', absentable(unsigned))
})

/** Collects a value for each retention rule. Omits the rules for which `valueOf` returns undefined. */
export function retentionChanges(valueOf: (rule: RetentionRule) => number | undefined): RetentionChanges {
  const changes: RetentionChanges = {}
  for (const rule of RETENTION_RULES) {
    const value = valueOf(rule)
    if (value !== undefined) changes[rule] = value
  }
  return changes
}

/**
 * Why a version is kept: as the current one, by one of the retention rules, as a fork, as the oldest one while a
 * calendar rule has unused periods, or for a day after a restore.
 */
export const KEEP_REASONS = [
  'current',
  'last',
  'daily',
  'weekly',
  'monthly',
  'yearly',
  'fork',
  'oldest',
  'restored'
] as const
export type KeepReason = (typeof KEEP_REASONS)[number]

/** The reason that is reported for the versions that each rule keeps. */
export const RULE_REASONS = {
  keep: 'last',
  keepDaily: 'daily',
  keepWeekly: 'weekly',
  keepMonthly: 'monthly',
  keepYearly: 'yearly'
} as const satisfies Record<RetentionRule, KeepReason>

/** Describes retention for people, such as `last 5, 30 daily, 12 monthly`. */
export function retentionText(rules: RetentionRules): string {
  const calendar = RETENTION_RULES.filter((rule) => rule !== 'keep' && rules[rule] > 0)
  return [`last ${rules.keep}`, ...calendar.map((rule) => `${rules[rule]} ${RULE_REASONS[rule]}`)].join(', ')
}

/** A name that an alias follows. */
export interface FollowedName extends Infer<typeof FollowedName> {}
export const FollowedName = storedStruct('FollowedName', {
  /** IPNS or DNSLink path, such as `/ipns/docs.example.org`. */
  path: field('path', text),
  /** Seconds between two lookups. */
  interval: field('interval', unsigned)
})

/**
 * The earlier version with which a version shares blocks. While the earlier version is kept, only the added bytes count
 * toward the quota.
 */
export interface VersionBase extends Infer<typeof VersionBase> {}
export const VersionBase = storedStruct('VersionBase', {
  /** ID of the pin request of the earlier version. */
  id: field('id', text),
  /** Bytes of the blocks that both versions contain. */
  sharedBytes: field('shared_bytes', unsigned),
  /** Bytes of the other blocks of the later version. */
  addedBytes: field('added_bytes', unsigned)
})

/** The position of a run in the history of an alias. The higher epoch wins, and then the later start. */
export interface RunOrder extends Infer<typeof RunOrder> {}
export const RunOrder = storedStruct('RunOrder', {
  /**
   * Counter that increases when the clock of a peer is not ahead of the newest version, so that the run still wins over
   * that version.
   */
  epoch: field('epoch', unsigned),
  /** Start of the run on the clock of the peer, in Unix milliseconds. */
  started: field('started', unsigned)
})

/** Makes a pin request a version of an alias. */
export interface AliasTag extends Infer<typeof AliasTag> {}
export const AliasTag = storedStruct('AliasTag', {
  /** Name of the alias, without its user. */
  name: field('name', text),
  /** One more than the highest number that the creating peer had seen. */
  number: field('number', unsigned),
  /** Position of the latest run that added this content. */
  order: field('order', RunOrder),
  /** Peer that received that run. */
  peer: field('peer', peerId),
  /** User who created the version. */
  author: optional('author', text),
  /** True if the content is encrypted. */
  isEncrypted: optional('encrypted', boolean),
  /** See `AliasVersion.encryptedSize`. */
  encryptedSize: optional('encrypted_size', text),
  /** True if the version changes one path of its parent. */
  isEdit: optional('edit', boolean),
  /** See `AliasTarget.isIncomplete`. */
  isIncomplete: optional('incomplete', boolean),
  /** See `AliasTarget.source`. A run with unchanged content replaces this value. */
  source: optional('source', text),
  /** See `AliasTarget.keyIds`. */
  keyIds: optional('key_ids', list(text)),
  /** IDs of the pin requests of the versions that this version has edited or replaced. */
  parents: optional('parents', list(text)),
  /** True if this version was the parent of a version that is no longer stored. */
  isSuperseded: optional('superseded', boolean),
  /** The options with which the content was imported, as a query of `POST /add`. Omitted if they are unknown. */
  importOptions: optional('import', text),
  /** Retention rules to lower once the version reaches its minimum number of replicas. */
  lowered: optional('lowered', absentable(RetentionChanges)),
  /** Requested minimum number of replicas. Omitted for the default. */
  replicationFactorMin: optional('replication_factor_min', integer),
  /** Requested maximum number of replicas. Omitted for the default. */
  replicationFactorMax: optional('replication_factor_max', integer),
  /** Name to follow while this version is the newest. */
  follow: optional('follow', absentable(FollowedName)),
  /** The previous version, with the bytes that both versions share. Omitted if the shared bytes were not measured. */
  base: optional('base', absentable(VersionBase)),
  /** Time when the content first reached its minimum number of replicas. Omitted until then. */
  readyAt: optional('ready_at', time),
  /** Time when the replicas were last confirmed for a run. */
  succeededAt: optional('succeeded_at', time),
  /** True while a run with unchanged content waits for the confirmation of its replicas. */
  isRepeated: optional('repeated', boolean),
  /** True while a restored version waits for the confirmation of its replicas, because a backup contains no content. */
  isRestored: optional('restored', boolean),
  /** Time of the latest unchanged run or restore. Either wins over a concurrent removal. */
  renewedAt: optional('renewed_at', time),
  /** End of the day for which a restore protects the version from retention. */
  sparedUntil: optional('spared_until', time)
})

/** The reason why an alias cannot follow its name. */
export interface FollowFailure extends Infer<typeof FollowFailure> {}
export const FollowFailure = storedStruct('FollowFailure', {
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
   * A version is `pending` until it has its minimum number of replicas, or `retrying` if a peer has failed to pin it.
   * It then becomes `current`, and later `previous`. A `failed` version never becomes current.
   */
  state: field('state', choice('a state', ['pending', 'retrying', 'current', 'previous', 'failed'])),
  /**
   * Time when the version was created, on the clock of the peer. Retention derives the day, week, month and year from
   * it.
   */
  created: field('created', time),
  /** User who created the version. */
  author: optional('author', text),
  /** True if the content is encrypted. */
  isEncrypted: optional('encrypted', absentable(boolean)),
  /** The size of the plaintext, which only the key of its writer decrypts. Omitted unless the content has one. */
  encryptedSize: optional('encrypted_size', absentable(text)),
  /** True if the version changes one path. Retention counts edits separately from other versions. */
  isEdit: optional('edit', absentable(boolean)),
  /**
   * True if the version lacks paths that its snapshot could not read, or is an edit of such a version. Retention counts
   * incomplete versions separately, and none counts as a successful run.
   */
  isIncomplete: optional('incomplete', absentable(boolean)),
  /**
   * True if the newest version lacks the changes of this version, because of a concurrent edit or source. A fork is
   * kept until its owner removes it.
   */
  isFork: optional('fork', absentable(boolean)),
  /** Identifies the machine and the directory that a snapshot comes from. Omitted for other versions. */
  source: optional('source', absentable(text)),
  /** The chunker with which the content was imported. Omitted if it is unknown. */
  chunker: optional('chunker', absentable(text)),
  /** Bytes of the content. Omitted if unknown, and in the list of all aliases. */
  size: optional('size', absentable(unsigned)),
  /** Bytes that the version adds to the previous version. Omitted in the same cases as `size`. */
  addedBytes: optional('added_bytes', absentable(unsigned)),
  /**
   * True if the version was replicated once, but no running peer stores its content. Omitted in the list of all
   * aliases.
   */
  isUnavailable: optional('unavailable', absentable(boolean)),
  /** True if the root of the version is on a denylist, so that the cluster does not serve it. */
  isDenied: optional('denied', absentable(boolean)),
  /** True if an unavailable version has a damaged replica, from which its intact files can be restored. */
  isDamaged: optional('damaged', absentable(boolean)),
  /** True if the version lacks blocks whose loss is accepted. Its other files can be restored. */
  hasAcceptedLoss: optional('accepted_loss', absentable(boolean)),
  /** Why the version is kept. Empty if it has failed or is about to be removed. Omitted in the list of all aliases. */
  keptBy: optional('kept_by', absentable(list(choice('a reason', KEEP_REASONS)))),
  /** Description of the version, such as a commit hash. */
  name: optional('name', text),
  /** Metadata of the version. */
  metadata: optional('metadata', record(text)),
  /** Reason why the version has failed, or why its latest run still waits for replicas. */
  reason: optional('reason', text)
})

/** The access of another user to an alias. */
export interface AliasAccess extends Infer<typeof AliasAccess> {}
export const AliasAccess = struct('AliasAccess', {
  /** True if the user can also add versions. These versions count toward the quota of the owner. */
  write: optional('write', boolean)
})

/** A user whose write access has ended, and who may still have the key file of the alias. */
export interface FormerWriter extends Infer<typeof FormerWriter> {}
export const FormerWriter = storedStruct('FormerWriter', {
  /** Name of the user. */
  name: field('name', text),
  /** The version that was the newest when the access ended. */
  version: optional('version', text),
  /** IDs of the keys that the user has. See the parameter `key-ids` of `POST /add`. */
  keyIds: optional('key_ids', list(text)),
  /** Public keys that the user had published. */
  publicKeys: optional('public_keys', list(text))
})

/** The record that shares an alias with a user, or revokes the share. */
export interface ShareRecord extends Infer<typeof ShareRecord> {}
export const ShareRecord = storedStruct('ShareRecord', {
  ...AliasAccess.fields,
  /**
   * Generation of the record. A share applies if its generation is higher than the generation of the last revocation.
   */
  generation: field('generation', unsigned),
  /** Set once the user has lost the write access. */
  formerWriter: optional('former_writer', absentable(FormerWriter))
})

/** The IPNS name under which an alias is published. */
export interface IpnsName extends Infer<typeof IpnsName> {}
export const IpnsName = struct('IpnsName', {
  /** The name without `/ipns/`, such as `k51…`. */
  name: field('name', text),
  /** Expiry of the published record of the current version. Omitted until there is one. */
  expires: optional('expires', time),
  /** True if only the gateways of the cluster serve the record, because the IPFS nodes are private. */
  isLocal: optional('local', boolean),
  /** Reason why the record is not published or renewed. */
  error: optional('error', text)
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
  ...AliasRules.fields,
  /**
   * Time of the last run whose content was replicated, even if the content was unchanged. Omitted if there is no such
   * run.
   */
  lastSuccess: optional('last_success', time),
  /** Name that the alias follows. */
  follow: optional('follow', absentable(FollowedName)),
  /** Reason why the alias cannot follow that name. */
  followError: optional('follow_error', text),
  /** The IPNS name that follows the current version. Omitted unless the alias is published. */
  ipns: optional('ipns', absentable(IpnsName)),
  /** Other users who can read the versions. Omitted if there are none. */
  readers: optional('readers', list(text)),
  /** Other users who can read and add versions. Omitted if there are none. */
  writers: optional('writers', list(text)),
  /** Users who can no longer add versions. Encrypt nothing for their keys. Omitted if there are none. */
  formerWriters: optional('former_writers', absentable(list(FormerWriter))),
  /** CID of the version that the request has added. Set only in the response to a change. */
  requested: optional('requested', absentable(cid)),
  /** How the result differs from the request. Set only in the response to a change. */
  warning: optional('warning', absentable(text)),
  /** All versions, newest first. */
  versions: field('versions', list(AliasVersion))
})

/** The start of an upload to an alias. */
export interface AliasRun extends Infer<typeof AliasRun> {}
export const AliasRun = struct('AliasRun', {
  /** Opaque value for the parameter `run` of the upload. Of two overlapping runs, the one that started later wins. */
  run: field('run', text)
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
  ...RetentionChanges.fields,
  /** Seconds between two lookups of an IPNS target. By default, the target is resolved only once. */
  follow: optional('follow', absentable(unsigned)),
  /** Expected CID of the alias. The request also fails while a version with another CID is pending. */
  ifCid: optional('if_cid', absentable(cid)),
  /** Description of the version. */
  name: optional('name', absentable(emptyMeans(text, 'No description'))),
  /** Metadata of the version. The entry `policy` selects a placement policy. */
  metadata: optional('metadata', absentable(record(emptyMeans(text, 'Stored as it is')))),
  /**
   * Minimum number of replicas. Without replication factors and a policy, the settings of the previous version apply.
   */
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

/** Makes the root of an upload a version of an alias. */
export interface AliasTarget extends RetentionChanges, Pick<NewAliasVersion, 'ifCid'> {
  /** `NAME` or `USER:NAME`. */
  name: string
  /** See {@link AliasRun}. @default the run starts with the upload */
  run?: string | undefined
  /**
   * The ID of the version that the client has last read or written, or `none`. The upload fails if the alias was edited
   * since then, or if the alias is shared for writing and another user has added a version.
   *
   * @default no condition
   */
  ifSeen?: string | undefined
  /**
   * Identifies the origin of a snapshot, in up to 64 letters, digits, dots, hyphens and underscores. The upload fails
   * if the newest version with a source came from a different source, because retention would then remove the snapshots
   * of that source.
   *
   * @default none, and no condition
   */
  source?: string | undefined
  /**
   * Accepts another source: `always`, or the ID of the version that the client has downloaded to this source. In the
   * latter case, that version must contain the newest content.
   *
   * @default another source is refused
   */
  takeOver?: string | undefined
  /**
   * True if the client has changed one path of the version `ifCid`. That condition is then checked across all peers.
   * Without `ifCid`, the alias must be empty.
   *
   * @default false
   */
  isEdit?: boolean | undefined
  /**
   * Identifies the keys that write an encrypted version, each by 32 hex digits. The upload fails if a former writer has
   * one of them.
   *
   * @default none
   */
  keyIds?: readonly string[] | undefined
  /** True if the content lacks paths that the client could not read. An edit inherits the mark. @default false */
  isIncomplete?: boolean | undefined
  /**
   * Fails the upload if its content is under a tenth of the size of the current version, unless that version is under
   * 100 kB.
   *
   * @default false
   */
  refusesShrink?: boolean | undefined
}
