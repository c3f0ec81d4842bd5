/**
 * A backup contains one JSON object per line: a header, the records, the pins, the aliases, and a footer. Each entry is
 * self-contained, so a restore does not keep earlier pins in memory.
 */
import type { CID } from 'multiformats/cid'
import { PinRequest } from './access/records.ts'
import { AliasRules } from './content/alias.ts'
import { absentable, list, record, text, unsigned, word } from './json/codec.ts'
import { cid, peerId, time } from './json/kinds.ts'
import { field, optional, struct } from './json/struct.ts'
import type { Infer } from './json/struct.ts'
import { Pin } from './pins/pin.ts'

/** The value of {@link BackupHeader.backup}. */
export const BACKUP_FORMAT = 1

/** The first line of a backup. */
export interface BackupHeader extends Infer<typeof BackupHeader> {}
export const BackupHeader = struct('BackupHeader', {
  /** Version of the format. */
  backup: field('backup', unsigned),
  /** Version of the program that created the backup. */
  version: field('version', text),
  /** Features that a restore needs, each with the version that made it a requirement. */
  requiredFeatures: optional('required_features', record(text)),
  /** Time when the backup began. */
  created: field('created', time),
  /** The peer that created the backup. */
  peer: field('peer', peerId),
  /**
   * The latest changes to the records of the peer. A cluster that lacks these changes has lost its records since the
   * backup.
   */
  heads: field('heads', list(cid))
})

/** A CID in a backup, with its owners. */
export interface BackupContent extends Infer<typeof BackupContent> {}
export const BackupContent = struct('BackupContent', {
  /** The pin. Omitted if the pinset lacked the pin of these requests. */
  pin: optional('pin', absentable(Pin)),
  /** The cluster DAG and the shards of a sharded pin. */
  shards: optional('shards', list(Pin)),
  /** Size of the content in bytes. Omitted if unknown. */
  size: optional('size', absentable(unsigned)),
  /** Pin requests for the CID. If there are many, they are spread over several entries. */
  requests: optional('requests', list(PinRequest))
})

/** A line of a backup: a record, a CID, or an alias. */
export interface BackupEntry extends Infer<typeof BackupEntry> {}
export const BackupEntry = struct('BackupEntry', {
  /** Kind and identifier of a record, such as `user:alice`. */
  key: optional('key', text),
  /** The record as JSON text. */
  value: optional('value', text),
  ...BackupContent.fields,
  /** The versions of an alias, newest first. Each version contains one pin request. */
  versions: optional('versions', list(BackupContent)),
  /** The rules of the alias. */
  rules: optional('rules', absentable(AliasRules))
})

/** The last line of a backup. */
export interface BackupFooter extends Infer<typeof BackupFooter> {}
export const BackupFooter = struct('BackupFooter', {
  /** SHA-256 hash of all preceding lines, in hexadecimal. */
  sha256: field('sha256', text),
  /** The peer, a space, and a random ID that changes when that peer loses its datastore. */
  source: field('source', text),
  /** Number of pins, without shards. */
  pins: field('pins', unsigned),
  /** Number of records, without pin requests and sizes. */
  records: field('records', unsigned),
  /** Reasons why the backup may be incomplete. */
  warnings: optional('warnings', list(text))
})

/** The result of restoring one entry of a backup. */
export interface RestoreResult extends Infer<typeof RestoreResult> {}
export const RestoreResult = struct('RestoreResult', {
  /** A CID, `alias:NAME`, the key of a record, or `line N` for an unreadable entry. Empty for a warning. */
  subject: field('subject', text),
  /** `restored` if anything was missing, and `present` if nothing was. A `warning` concerns the whole restore. */
  outcome: field('outcome', word('restored', 'present', 'skipped', 'failed', 'warning')),
  /** Reason why the entry, or a part of it, was not restored unchanged. */
  reason: optional('reason', text)
})

/** Options of a restore. Without `cids` and `users`, everything is restored. With both, content has to match both. */
export interface RestoreOptions {
  /** Restores only these CIDs, and the aliases that list them as a version. @default all */
  cids?: readonly CID[] | undefined
  /** Restores only these users, with their tokens, pin requests and aliases. @default all */
  users?: readonly string[] | undefined
  /** Also restores pins and pin requests that have expired, without their expiry. @default false */
  expired?: boolean | undefined
  /** Also restores webhooks, which then receive the events of this cluster. @default false */
  webhooks?: boolean | undefined
  /** Changes nothing. @default false */
  dryRun?: boolean | undefined
}
