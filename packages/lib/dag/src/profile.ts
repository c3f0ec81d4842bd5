import { DEFAULT_IMPORT_OPTIONS, storesMetadata } from '@ipfs-cluster/api'
import { badOption, parseChunker } from './chunkers/parse.ts'
import { MAX_DIGEST_BYTES } from './defaults.ts'
import { hasherOf } from './hashers.ts'
import type { AddParams, ImportOptions } from '@ipfs-cluster/api'
import type { Chunker } from './chunkers/chunker.ts'
import type { Hasher } from './hashers.ts'
import type { FileMetadata } from './metadata.ts'

/** Ranges of numeric options, by their names in a query. No block can hold more than 2^18 links. */
const RANGES = [
  ['max-file-links', 'maxFileLinks', 0, 2 ** 18],
  ['max-directory-links', 'maxDirectoryLinks', 0, Number.MAX_SAFE_INTEGER],
  ['hamt-threshold', 'hamtThreshold', 0, Number.MAX_SAFE_INTEGER],
  ['file-mode', 'fileMode', 0, 2 ** 32 - 1],
  ['mtime', 'mtime', Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER],
  ['mtime-nsecs', 'mtimeNsecs', 0, 999_999_999]
] as const

const HAMT_FANOUTS = [8, 16, 32, 64, 128, 256, 512, 1024]

const IDENTITY: Hasher = {
  code: 0,
  digest: (data) => {
    if (data.length <= MAX_DIGEST_BYTES) return data
    throw badOption(`digest too large: identity digest got ${data.length} bytes, maximum ${MAX_DIGEST_BYTES}`)
  },
  digestOf: (parts) => IDENTITY.digest(Buffer.concat(parts))
}

/** The parameters of an add that determine its blocks. */
export interface ImportProfile extends ImportOptions {
  /** Metadata of all entries. */
  metadata: FileMetadata
  cidVersion: 0 | 1
  hasher: Hasher
  /** True if the leaves of files are raw blocks instead of UnixFS nodes. */
  rawLeaves: boolean
  layout: 'balanced' | 'trickle'
  chunker: Chunker
  /** True if each file needs a path or URL from which it can be read again. */
  noCopy: boolean
}

/**
 * Parses the parameters of an add.
 *
 * @throws ClusterError `ERR_ADD_OPTION` if a parameter is invalid or conflicts with another, with the messages of the
 *   Go release
 */
export function importProfile(params: AddParams): ImportProfile {
  const { cidVersion, hash } = params
  if (cidVersion !== 0 && cidVersion !== 1) throw badOption(`bad CID Version: unknown CID version: ${cidVersion}`)
  const hasher = hash.toLowerCase() === 'identity' ? IDENTITY : hasherOf(hash.toLowerCase())
  if (hasher === undefined) throw badOption('hash function name not known')
  if (cidVersion === 0 && hash.toLowerCase() !== 'sha2-256') throw badOption('invalid cid: invalid v0 prefix')
  checkLimits(params)
  return {
    ...params,
    cidVersion,
    hasher,
    chunker: parseChunker(params.chunker),
    maxFileLinks: params.maxFileLinks || DEFAULT_IMPORT_OPTIONS.maxFileLinks,
    metadata: fixedMetadata(params)
  }
}

function checkLimits(params: AddParams): void {
  for (const [name, key, min, max] of RANGES) {
    const value = params[key]
    if (!Number.isInteger(value) || value < min || value > max)
      throw badOption(`${name} must be between ${min} and ${max}`)
  }
  if (params.maxFileLinks === 1 && params.layout !== 'trickle') {
    throw badOption('max-file-links must be at least 2 for the balanced layout')
  }
  if (!HAMT_FANOUTS.includes(params.maxHamtFanout))
    throw badOption(`max-hamt-fanout must be one of ${HAMT_FANOUTS.join(', ')}`)
  if (params.inline && params.inlineLimit > MAX_DIGEST_BYTES) {
    throw badOption(`inline-limit ${params.inlineLimit} exceeds maximum allowed size of ${MAX_DIGEST_BYTES} bytes`)
  }
}

function fixedMetadata(params: AddParams): FileMetadata {
  const { fileMode: mode, mtime, mtimeNsecs: nsecs } = params
  if (params.rawLeaves && storesMetadata(params)) {
    throw badOption("raw-leaves can't be used with UnixFS metadata like mode or modification time")
  }
  if (mtime !== 0) return { mode, mtime: { secs: BigInt(mtime), ...(nsecs > 0 && { nsecs }) } }
  if (nsecs !== 0) throw badOption('option "mtime-nsecs" requires "mtime" to be provided as well')
  return { mode }
}
