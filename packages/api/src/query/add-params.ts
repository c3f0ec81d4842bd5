import { defaultAddParams } from '../add-defaults.ts'
import type { AddParams } from '../add.ts'
import { REDUNDANCIES, REDUNDANCY_CODES } from '../add.ts'
import { chooseRedundancy } from '../choose-redundancy.ts'
import { ClusterError } from '../errors.ts'
import { pinOptionsFromQuery } from './pin-options.ts'
import { getBoolean, getInteger, getText } from './query.ts'
import type { QueryParams } from './query.ts'

/**
 * Reads the parameters of an add from a URL query. Ignores `mode` and `pin-update`: added content is pinned
 * recursively. CIDv1 implies raw leaves, unless `raw-leaves` is given.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` or `ERR_NOT_UTF8` with the message of the Go release
 */
export function addParamsFromQuery(query: QueryParams): AddParams {
  const defaults = defaultAddParams()
  const pinOptions = pinOptionsFromQuery(query)
  const layout = readWord(query, 'layout', ['balanced', 'trickle'], defaults.layout)
  const format = readWord(query, 'format', ['unixfs', 'car'], defaults.format)
  const flag = (name: string, absent: boolean): boolean => getBoolean(query, name, absent)
  const cidVersion = getInteger(query, 'cid-version', defaults.cidVersion)
  return {
    ...pinOptions,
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
    rawLeaves: flag('raw-leaves', cidVersion > 0),
    progress: flag('progress', defaults.progress),
    cidVersion,
    hash: getText(query, 'hash') || defaults.hash,
    noCopy: flag('nocopy', defaults.noCopy)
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
