import { ClusterError } from '@ipfs-cluster/api'
import { parseChunker } from './chunkers/parse.ts'
import { hasherOf } from '../ipfs/hashers.ts'
import type { AddParams } from '@ipfs-cluster/api'
import type { Chunker } from './chunkers/chunker.ts'
import type { Hasher } from '../ipfs/hashers.ts'

/** The parameters of an add that determine its blocks. */
export interface ImportProfile {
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
 * @throws ClusterError `ERR_ADD_OPTION` with the messages of the Go release
 */
export function importProfile(params: AddParams): ImportProfile {
  const { cidVersion, hash } = params
  if (cidVersion !== 0 && cidVersion !== 1) throw badOption(`bad CID Version: unknown CID version: ${cidVersion}`)
  const hasher = hasherOf(hash.toLowerCase())
  if (hasher === undefined) throw badOption('hash function name not known')
  if (cidVersion === 0 && hash.toLowerCase() !== 'sha2-256') throw badOption('invalid cid: invalid v0 prefix')
  const { rawLeaves, layout, noCopy } = params
  return { cidVersion, hasher, rawLeaves, layout, chunker: parseChunker(params.chunker), noCopy }
}

function badOption(message: string): ClusterError {
  return new ClusterError('ERR_ADD_OPTION', message)
}
