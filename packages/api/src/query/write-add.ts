import type { AddParams } from '../content/add.ts'
import { importOptionsToParams } from '../content/import-options.ts'
import { encodeQuery } from './query.ts'
import { pinOptionsToParams } from './write.ts'
import { cidToText } from '../identifiers/cid-text.ts'

/** Encodes the parameters of an add as a URL query without `?`, sorted by name and escaped as in the Go release. */
export function addParamsToQuery(params: AddParams): string {
  const query = pinOptionsToParams(params)
  const flags: [string, boolean][] = [
    ['shard', params.shard],
    ['local', params.local],
    ['recursive', params.recursive],
    ['raw-leaves', params.rawLeaves],
    ['hidden', params.hidden],
    ['wrap-with-directory', params.wrap],
    ['progress', params.progress],
    ['stream-channels', params.streamChannels],
    ['nocopy', params.noCopy],
    ['no-pin', params.noPin]
  ]
  for (const [name, value] of flags) query.set(name, String(value))
  query
    .set('layout', params.layout)
    .set('chunker', params.chunker)
    .set('cid-version', String(params.cidVersion))
    .set('hash', params.hash)
    .set('format', params.format)
  // Go peers do not know these parameters.
  for (const [name, value] of importOptionsToParams(params)) query.set(name, value)
  const { redundancy, sizeHint = 0, alias, holders = [] } = params
  if (alias !== undefined) query.set('alias', alias.name)
  if (alias?.keep !== undefined) query.set('keep', String(alias.keep))
  if (alias?.ifCid !== undefined) query.set('if-cid', cidToText(alias.ifCid))
  if (holders.length > 0) query.set('holders', holders.join())
  if (sizeHint !== 0) query.set('size-hint', String(sizeHint))
  if (typeof redundancy === 'object') {
    query.set('erasure', 'true')
    query.set('data-shards', String(redundancy.data))
    query.set('parity-shards', String(redundancy.parity))
  } else if (redundancy !== 'none') {
    query.set('redundancy', redundancy)
  }
  return encodeQuery(query)
}
