import { defaultAddParams } from '../content/add-defaults.ts'
import type { AddParams } from '../content/add.ts'
import { REDUNDANCIES, REDUNDANCY_CODES } from '../content/add.ts'
import { RETENTION_OPTIONS, retentionChanges } from '../content/alias.ts'
import { chooseRedundancy } from '../pins/choose-redundancy.ts'
import { ClusterError } from '../errors.ts'
import {
  HAMT_SIZE_ESTIMATIONS,
  IMPORT_PROFILE_NAMES,
  IMPORT_PROFILES,
  storesMetadata
} from '../content/import-options.ts'
import type { ImportOptions } from '../content/import-options.ts'
import { pinOptionsFromQuery } from './pin-options.ts'
import { getBoolean, getInteger, getText, invalidParameter } from './query.ts'
import type { QueryParams } from './query.ts'
import { tryParseCid } from '../identifiers/cid.ts'
import { parsePeerId } from '../identifiers/peer-id.ts'

/**
 * Reads the parameters of an add from a URL query. Ignores `mode` and `pin-update`: added content is pinned
 * recursively. CIDv1 implies raw leaves, unless `raw-leaves` is given or metadata is stored. `profile` sets the
 * defaults of the other parameters.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` if a parameter is invalid, `ERR_NOT_UTF8` if a stored text is not UTF-8, with
 *   the message of the Go release
 */
export function addParamsFromQuery(query: QueryParams): AddParams {
  const profile = IMPORT_PROFILES[readWord(query, 'profile', IMPORT_PROFILE_NAMES, 'unixfs-v0-2015')]
  const defaults = { ...defaultAddParams(), ...profile }
  const importOptions = readImportOptions(query, defaults)
  const pinOptions = pinOptionsFromQuery(query)
  const layout = readWord(query, 'layout', ['balanced', 'trickle'], defaults.layout)
  const format = readWord(query, 'format', ['unixfs', 'car', 'blocks'], defaults.format)
  const flag = (name: string, absent: boolean): boolean => getBoolean(query, name, absent)
  const cidVersion = getInteger(query, 'cid-version', defaults.cidVersion)
  const sizeHint = getInteger(query, 'size-hint', 0)
  if (sizeHint < 0 || !Number.isSafeInteger(sizeHint)) throw invalidParameter('size-hint')
  return {
    ...pinOptions,
    ...importOptions,
    mode: 'recursive',
    pinUpdate: null,
    local: flag('local', defaults.local),
    recursive: flag('recursive', defaults.recursive),
    hidden: flag('hidden', defaults.hidden),
    wrap: flag('wrap-with-directory', defaults.wrap),
    shard: flag('shard', defaults.shard),
    redundancy: readRedundancy(query),
    streamChannels: flag('stream-channels', defaults.streamChannels),
    format,
    noPin: flag('no-pin', defaults.noPin),
    layout,
    chunker: getText(query, 'chunker') || defaults.chunker,
    rawLeaves: flag('raw-leaves', (cidVersion > 0 || defaults.rawLeaves) && !storesMetadata(importOptions)),
    progress: flag('progress', defaults.progress),
    cidVersion,
    hash: getText(query, 'hash') || defaults.hash,
    noCopy: flag('nocopy', defaults.noCopy),
    ...(sizeHint > 0 && { sizeHint }),
    ...readHolders(query),
    ...readAlias(query)
  }
}

function readAlias(query: QueryParams): Pick<AddParams, 'alias'> {
  const name = getText(query, 'alias')
  if (name === '') return {}
  const optional = (key: string): string | undefined => getText(query, key) || undefined
  const count = (key: string): number | undefined =>
    optional(key) === undefined ? undefined : getInteger(query, key, 0)
  const ifCid = tryParseCid(getText(query, 'if-cid'))
  if (ifCid === undefined && optional('if-cid') !== undefined) throw invalidParameter('if-cid')
  const retention = retentionChanges((rule) => count(RETENTION_OPTIONS[rule]))
  const marks = {
    ...(optional('key-ids') !== undefined && { keyIds: optional('key-ids')?.split(',') }),
    ...(getBoolean(query, 'edit', false) && { isEdit: true }),
    ...(getBoolean(query, 'incomplete', false) && { isIncomplete: true }),
    ...(getBoolean(query, 'refuse-shrink', false) && { refusesShrink: true })
  }
  const conditions = { ifCid, ifSeen: optional('if-seen'), source: optional('source'), takeOver: optional('take-over') }
  return { alias: { name, ...retention, ...marks, ...conditions, run: optional('run') } }
}

function readHolders(query: QueryParams): Pick<AddParams, 'holders'> {
  const text = getText(query, 'holders')
  if (text === '') return {}
  try {
    return { holders: [...new Set(text.split(',').map(parsePeerId))] }
  } catch {
    throw invalidParameter('holders')
  }
}

function readImportOptions(query: QueryParams, defaults: ImportOptions): ImportOptions {
  return {
    maxFileLinks: getInteger(query, 'max-file-links', defaults.maxFileLinks),
    maxDirectoryLinks: getInteger(query, 'max-directory-links', defaults.maxDirectoryLinks),
    maxHamtFanout: getInteger(query, 'max-hamt-fanout', defaults.maxHamtFanout),
    hamtThreshold: getInteger(query, 'hamt-threshold', defaults.hamtThreshold),
    hamtSizeEstimation: readWord(query, 'hamt-size-estimation', HAMT_SIZE_ESTIMATIONS, defaults.hamtSizeEstimation),
    inline: getBoolean(query, 'inline', defaults.inline),
    inlineLimit: getInteger(query, 'inline-limit', defaults.inlineLimit),
    emptyDirs: getBoolean(query, 'empty-dirs', defaults.emptyDirs),
    preserveMode: getBoolean(query, 'preserve-mode', defaults.preserveMode),
    preserveMtime: getBoolean(query, 'preserve-mtime', defaults.preserveMtime),
    fileMode: getInteger(query, 'file-mode', defaults.fileMode),
    mtime: getInteger(query, 'mtime', defaults.mtime),
    mtimeNsecs: getInteger(query, 'mtime-nsecs', defaults.mtimeNsecs)
  }
}

/** Reads a redundancy level or an explicit erasure code. */
function readRedundancy(query: QueryParams): AddParams['redundancy'] {
  const level = readWord(query, 'redundancy', REDUNDANCIES, 'none')
  if (!getBoolean(query, 'erasure', false)) return level
  const { data, parity } = REDUNDANCY_CODES.standard
  const code = { data: getInteger(query, 'data-shards', data), parity: getInteger(query, 'parity-shards', parity) }
  return chooseRedundancy(level, code)
}

function readWord<T extends string>(query: QueryParams, name: string, words: readonly T[], absent: T): T {
  const text = getText(query, name)
  if (text === '') return absent
  const word = words.find((candidate) => candidate === text)
  if (word === undefined) throw new ClusterError('ERR_BAD_REQUEST', `${name} parameter is invalid`)
  return word
}
