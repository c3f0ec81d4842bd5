import type { AddParams } from '../add.ts'
import { cidToText } from '../cid-text.ts'
import { importOptionsToParams } from '../import-options.ts'
import { defaultPinOptions } from '../pin-defaults.ts'
import type { PinOptions } from '../pin.ts'
import { encodeQuery } from './query.ts'

// Kept apart from the parsers, which load the CID class: clients only write queries.

/** Prefix of parameters that set an entry of the metadata. */
export const META_PREFIX = 'meta-'

/** Encodes pin options as a URL query without `?`, sorted by name and escaped as in the Go release. */
export function pinOptionsToQuery(options: PinOptions): string {
  return encodeQuery(pinOptionsToParams(options))
}

/** Parameters that set an option; the first one is written, the others are only read. */
export const PARAMETERS_OF: Readonly<Record<keyof Omit<PinOptions, 'metadata'>, readonly [string, ...string[]]>> = {
  replicationFactorMin: ['replication-min', 'replication'],
  replicationFactorMax: ['replication-max', 'replication'],
  name: ['name'],
  mode: ['mode'],
  shardSize: ['shard-size'],
  userAllocations: ['user-allocations'],
  expireAt: ['expire-at', 'expire-in'],
  pinUpdate: ['pin-update'],
  origins: ['origins']
}

/** Like {@link pinOptionsToQuery}, but writes only the given options. */
export function givenPinOptionsToQuery(options: Partial<PinOptions>): string {
  const absent = Object.entries(PARAMETERS_OF).filter(([name]) => !(name in options))
  const params = pinOptionsToParams({ ...defaultPinOptions(), ...options })
  for (const [, [parameter]] of absent) params.delete(parameter)
  return encodeQuery(params)
}

/** Parameters of {@link pinOptionsToQuery}, not yet encoded. */
export function pinOptionsToParams(options: PinOptions): Map<string, string> {
  const params = new Map([
    ['replication-min', String(options.replicationFactorMin)],
    ['replication-max', String(options.replicationFactorMax)],
    ['name', options.name],
    ['mode', options.mode],
    ['shard-size', String(options.shardSize)],
    ['user-allocations', (options.userAllocations ?? []).join(',')]
  ])
  if (!options.expireAt.isZero) params.set('expire-at', options.expireAt.toString())
  for (const [key, value] of Object.entries(options.metadata ?? {})) {
    if (key !== '') params.set(META_PREFIX + key, value)
  }
  if (options.pinUpdate !== null) params.set('pin-update', cidToText(options.pinUpdate))
  if (options.origins !== null && options.origins.length > 0) params.set('origins', options.origins.join(','))
  return params
}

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
  const { redundancy } = params
  if (typeof redundancy === 'object') {
    query.set('erasure', 'true')
    query.set('data-shards', String(redundancy.data))
    query.set('parity-shards', String(redundancy.parity))
  } else if (redundancy !== 'none') {
    query.set('redundancy', redundancy)
  }
  return encodeQuery(query)
}
