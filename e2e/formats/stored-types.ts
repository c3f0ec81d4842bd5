/**
 * The fields of each stored type, with its format number (docs/dev/spec/formats.md#frozen-fixtures). To guard another
 * type, add it to {@link storedTypes}.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  BACKUP_FORMAT,
  BackupEntry,
  BackupFooter,
  BackupHeader,
  ClusterFacts,
  DIRECTORY_FORMAT,
  WebhookDeliveries
} from '@ipfs-cluster/api'
import { USER_FILE_FORMAT } from '../../packages/ctl/src/user-defaults.ts'
import { REPO_FORMAT } from '../../packages/ipfs-node/src/repo/format.ts'
import { ENCRYPTION_FORMAT } from '../../packages/snapshots/src/format/pages.ts'
import { FROZEN } from './frozen.ts'
import { fieldsOf, RECORD_KINDS } from './stored-names.ts'

/** Each file has the lines that were new when it was written. */
export const FROZEN_TYPES: string = join(FROZEN, 'types')

export const FREEZE_TYPES = 'node -C @ipfs-cluster/source e2e/formats/freeze.ts --types'

export interface StoredType {
  /** Without spaces. */
  readonly name: string
  /** The number that this version writes with the data, or that of the directory that contains it. */
  readonly format: number
  /** Lines such as `/a/b string`, `/a/b required` and `/a/b = word`. See `fieldsOf` and {@link declaredFields}. */
  readonly fields: readonly string[]
}

export function storedTypes(): StoredType[] {
  const inDirectory = (name: string, fields: string[]): StoredType => ({ name, format: DIRECTORY_FORMAT, fields })
  const declared = (name: string, file: string, type: string, format = DIRECTORY_FORMAT): StoredType => ({
    name,
    format,
    fields: declaredFields(`packages/${file}.ts`, type)
  })
  return [
    ...RECORD_KINDS.map(({ prefix, codec }) => inDirectory(`record:${prefix.slice(0, -1)}`, fieldsOf(codec))),
    inDirectory('facts.json', fieldsOf(ClusterFacts)),
    declared('cluster.json', 'daemon/src/datastore/cluster-record', 'ClusterRecord'),
    declared('stamp', 'daemon/src/datastore/store-guard', 'Stamp'),
    declared('raft:header', 'lib/raft/src/storage/log-records', 'LogHeader'),
    declared('raft:ballot', 'lib/raft/src/core/types', 'Ballot'),
    declared('ledger:invitations', 'core/src/operations/invitations', 'StoredInvitation'),
    declared('ledger:members', 'core/src/members/peer-table', 'KnownMember'),
    declared('ledger:scrub', 'core/src/controllers/scrub', 'ScrubProgress'),
    declared('ledger:status', 'core/src/tracker/queue/retry-store', 'FailureRecord'),
    declared('ledger:storage', 'core/src/health/storage/forecast', 'Sample'),
    declared('ledger:trash', 'core/src/tracker/trash/entry', 'LocalEntry'),
    declared('ledger:volunteer', 'core/src/tracker/volunteer/ledger', 'LedgerEntry'),
    inDirectory('ledger:webhooks', fieldsOf(WebhookDeliveries)),
    { name: 'backup:header', format: BACKUP_FORMAT, fields: fieldsOf(BackupHeader) },
    { name: 'backup:entry', format: BACKUP_FORMAT, fields: fieldsOf(BackupEntry) },
    { name: 'backup:footer', format: BACKUP_FORMAT, fields: fieldsOf(BackupFooter) },
    declared('node:config', 'ipfs-node/src/repo/config', 'NodeConfig', REPO_FORMAT),
    declared('aliases.json', 'snapshots/src/trust/record', 'TrustRecord', USER_FILE_FORMAT),
    declared('seen-versions.json', 'snapshots/src/run/working-copy', 'Seen', USER_FILE_FORMAT),
    declared('seen-versions.json:unfinished', 'snapshots/src/run/unfinished', 'Unfinished', USER_FILE_FORMAT),
    declared('contexts.json', 'ctl/src/connection/contexts', 'SavedContext', USER_FILE_FORMAT),
    ...['Index', 'Page', 'Recipient', 'Metadata', 'EntryRow', 'PartRow', 'Piece'].map((type) =>
      declared(`encrypted:${type}`, 'snapshots/src/format/pages', type, ENCRYPTION_FORMAT)
    )
  ]
}

/**
 * The own members of a TypeScript interface whose values are stored as JSON.
 *
 * @param file - path from the root of the repository
 */
export function declaredFields(file: string, name: string): string[] {
  const source = readFileSync(join(import.meta.dirname, '../..', file), 'utf8')
  const body = new RegExp(String.raw`^(?:export )?interface ${name}\b[^{]*\{\n(.*?)^\}`, 'ms').exec(source)?.[1]
  if (body === undefined) throw new Error(`${file} has no interface ${name}. Correct e2e/formats/stored-types.ts`)
  const members = [...body.matchAll(/^ {2}(?:readonly )?(\w+)(\??): (.*)$/gm)].flatMap(([, key, optional, text]) => {
    const type = text?.replace(/ \| undefined$/, '') ?? ''
    return [
      `/${key} present`,
      ...(/^(string|number|boolean)$/.test(type) ? [`/${key} ${type}`] : []),
      ...(optional === '' && type === text ? [`/${key} required`] : [])
    ]
  })
  return [' object', ...members]
}

/** One line for each field, as the frozen files have them. */
export function linesOf(types: readonly StoredType[]): string[] {
  return [...new Set(types.flatMap(({ name, format, fields }) => fields.map((each) => `${name} ${format} ${each}`)))]
}

export function frozenLines(): string[] {
  return readdirSync(FROZEN_TYPES).flatMap((name) =>
    readFileSync(join(FROZEN_TYPES, name), 'utf8').trimEnd().split('\n')
  )
}

/** Describes each change that data of the same format number would not survive. */
export function breakingChanges(types: readonly StoredType[], frozenList: readonly string[]): string[] {
  const formats = new Map(types.map(({ name, format }) => [name, format]))
  const current = new Set(linesOf(types))
  const frozen = new Set(frozenList)
  const removed = [...frozen.difference(current)].filter((line) => {
    const [name = '', format] = line.split(' ')
    return (formats.get(name) ?? 0) <= Number(format)
  })
  const required = [...current.difference(frozen)].filter(
    (line) => line.endsWith(' required') && frozen.has(line.replace(/\/[^/]+ required$/, ' object'))
  )
  const advice = 'Undo the change, or raise the format number and keep a reader for the old one'
  return [
    ...removed.map((line) => `"${line}" is no longer true. ${advice}`),
    ...required.map((line) => `"${line}" is new, and stored data lacks that field. ${advice}`)
  ]
}
