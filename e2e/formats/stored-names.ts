/** The names under which peers store and exchange data. A release freezes them (docs/dev/spec/formats.md#frozen-fixtures). */
import {
  BackupEntry,
  BackupFooter,
  BackupHeader,
  ClusterFacts,
  CONTROL_KEYS,
  INVITATION_PREFIX,
  TOKEN_PREFIX
} from '@ipfs-cluster/api'
import type { JsonObject, JsonType } from '@ipfs-cluster/api'
import { EXTENSION_PROTOCOL } from '@ipfs-cluster/gorpc'
import * as records from '../../packages/core/src/consensus/records/index.ts'
import { REMOVED_ALIASES } from '../../packages/core/src/legacy/aliases.ts'
import { FEATURES } from '../../packages/core/src/members/metrics.ts'
import { EXTENSIONS } from '../../packages/core/src/members/rpc/extensions.ts'
import { LEDGER_NAMES, ledgerPrefix } from '../../packages/core/src/state/ledger.ts'

export const RECORD_KINDS = [...Object.values<unknown>(records), REMOVED_ALIASES].filter(
  (each): each is records.RecordKind<unknown> => each instanceof records.RecordKind
)

/** One line for each name, with its place and its type. */
export function storedNames(): string[] {
  const documents = {
    facts: ClusterFacts,
    'backup-header': BackupHeader,
    backup: BackupEntry,
    'backup-footer': BackupFooter
  }
  const methods = Object.entries(EXTENSIONS).flatMap(([service, each]) =>
    Object.keys(each).map((name) => `${service}.${name}`)
  )
  const { RECORDS_DIRECTORY, RECORDS_NAMESPACE, RECORDS_PROTOCOL, recordsTopic } = records
  const names = [
    ...RECORD_KINDS.flatMap(({ prefix, codec }) => namesOf(`record ${prefix}`, codec)),
    ...Object.entries(documents).flatMap(([name, type]) => namesOf(name, type)),
    ...[...CONTROL_KEYS].map((key) => `control ${key}`),
    ...LEDGER_NAMES.map((name) => `ledger ${ledgerPrefix(name)}`),
    ...FEATURES.map((name) => `feature ${name}`),
    ...methods.map((name) => `rpc ${name}`),
    ...[EXTENSION_PROTOCOL, RECORDS_PROTOCOL, recordsTopic('NAME')].map((name) => `protocol ${name}`),
    ...[RECORDS_DIRECTORY, RECORDS_NAMESPACE, INVITATION_PREFIX, TOKEN_PREFIX].map((name) => `prefix ${name}`)
  ]
  return [...new Set(names)].sort()
}

function namesOf(place: string, type: JsonType): string[] {
  return fieldsOf(type).map((field) => `${place} ${field}`)
}

/** One line for each field of a type, with its path. */
export function fieldsOf(type: JsonType): string[] {
  const schema = type.schema((_, each) => each)
  return [...walk('', schema)]
}

function* walk(path: string, schema: JsonObject): Generator<string> {
  const {
    type,
    properties = {},
    items,
    additionalProperties,
    anyOf = [],
    required = [],
    enum: words = []
  } = schema as Schema
  if (typeof type === 'string') yield `${path} ${type}`
  for (const word of words) yield `${path} = ${word}`
  for (const key of required) yield `${path}/${key} required`
  for (const [key, member] of Object.entries(properties)) yield* walk(`${path}/${key}`, member)
  for (const element of [items, additionalProperties])
    if (typeof element === 'object') yield* walk(`${path}/*`, element)
  for (const option of anyOf) yield* walk(path, option)
}

interface Schema {
  type?: unknown
  properties?: Record<string, JsonObject>
  items?: JsonObject
  additionalProperties?: JsonObject | boolean
  anyOf?: JsonObject[]
  required?: string[]
  enum?: string[]
}
