/**
 * The options with which a version was imported, so that an edit gives the CID that an upload of the whole tree would.
 */
import { addParamsFromQuery, ClusterError, importOptionsToParams, parseQuery } from '@ipfs-cluster/api'
import type { AddParams } from '@ipfs-cluster/api'
import type { Version } from './version.ts'

/** The maximum length of the options, in characters. Only padding makes valid options that long. */
const MAX_LENGTH = 600

/**
 * Formats `AliasTag.importOptions`. Returns undefined for a CAR, which ignores these options.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` if the text would be too long
 */
export function formatImportOptions(params: AddParams): string | undefined {
  if (params.format === 'car') return undefined
  const text = new URLSearchParams([
    ['chunker', params.chunker],
    ['cid-version', String(params.cidVersion)],
    ['hash', params.hash],
    ['layout', params.layout],
    ['raw-leaves', String(params.rawLeaves)],
    ...importOptionsToParams(params)
  ]).toString()
  if (text.length > MAX_LENGTH)
    throw new ClusterError(
      'ERR_BAD_REQUEST',
      `the import options are too long: the limit is ${MAX_LENGTH} characters. Shorten --chunker`
    )
  return text
}

/** The parameters for editing a version. Without stored options, they are the defaults for its CID version. */
export function importParamsOf(version: Version | undefined): AddParams {
  return addParamsFromQuery(parseQuery(version?.alias.importOptions || `cid-version=${version?.cid.version ?? 0}`))
}
