import type { AddParams } from '../content/add.ts'
import { RETENTION_OPTIONS, RETENTION_RULES } from '../content/alias.ts'
import type { AliasTarget } from '../content/alias.ts'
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
  // Go peers ignore the following parameters.
  for (const [name, value] of importOptionsToParams(params)) query.set(name, value)
  const { redundancy, sizeHint = 0, alias, holders = [] } = params
  for (const [name, value] of alias === undefined ? [] : aliasToParams(alias))
    if (value !== undefined) query.set(name, String(value))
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

function aliasToParams(alias: AliasTarget): (readonly [name: string, value: string | number | undefined])[] {
  return [
    ['alias', alias.name],
    ['if-cid', alias.ifCid && cidToText(alias.ifCid)],
    ['if-seen', alias.ifSeen],
    ['source', alias.source],
    ['take-over', alias.takeOver],
    ['run', alias.run],
    ['key-ids', alias.keyIds?.join(',') || undefined],
    ['edit', alias.isEdit === true ? 'true' : undefined],
    ['incomplete', alias.isIncomplete === true ? 'true' : undefined],
    ['refuse-shrink', alias.refusesShrink === true ? 'true' : undefined],
    ...RETENTION_RULES.map((rule) => [RETENTION_OPTIONS[rule], alias[rule]] as const)
  ]
}
