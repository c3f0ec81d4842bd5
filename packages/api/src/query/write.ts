import { cidToText } from '../identifiers/cid-text.ts'
import { defaultPinOptions } from '../pins/pin-defaults.ts'
import type { PinOptions } from '../pins/pin.ts'
import { encodeQuery } from './query.ts'

// This module is separate from the parsers, which load the CID class, because clients only write queries.

/** Prefix of parameters that set an entry of the metadata. */
export const META_PREFIX = 'meta-'

/** Encodes pin options as a URL query without `?`, sorted by name and escaped as in the Go release. */
export function pinOptionsToQuery(options: PinOptions): string {
  return encodeQuery(pinOptionsToParams(options))
}

/** The query parameters of each option. The first parameter is written, and the others are only read. */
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
