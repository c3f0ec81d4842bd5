import {
  formatByteSize,
  formatGoDuration,
  newJsonMap,
  parseByteSize,
  parseGoDuration,
  parseMultiaddr,
  parsePeerId
} from '@ipfs-cluster/api'
import type { JsonObject, JsonValue, Multiaddr, PeerId } from '@ipfs-cluster/api'
import { decodeSecret, encodeSecret } from '../secret.ts'
import { goBool, goFloat, goInt, goList, goMap, goMapOfLists, goString, goStrings, goUint } from './go-type.ts'
import type { GoType } from './go-type.ts'

/** Type of an option: its JSON type, and the conversion from and to JSON. */
export interface Kind<T> {
  /** True if the value is one of several words. @default false */
  readonly isChoice?: boolean
  readonly go: GoType
  /** Description of the allowed values, for documentation and errors. */
  readonly allowed: string
  /**
   * @param json - a value of type `go`
   * @throws Error with Go's message if the value is invalid
   */
  read(json: JsonValue): T
  write(value: T): JsonValue
}

/** Any string. */
export const text: Kind<string> = kind(
  goString,
  'a string',
  (json) => json as string,
  (value) => value
)

/** A file or directory, relative to the directory of the peer. */
export const path: Kind<string> = {
  ...text,
  allowed: 'a path (relative to the peer directory, unless stated otherwise)'
}

export const bool: Kind<boolean> = kind(
  goBool,
  'true or false',
  (json) => json as boolean,
  (value) => value
)

export const int: Kind<number> = kind(goInt, 'an integer', Number, (value) => value)

export const uint: Kind<number> = kind(goUint, 'a non-negative integer', Number, (value) => value)

export const float: Kind<number> = kind(goFloat, 'a number', Number, (value) => value)

/** Milliseconds, written as a Go duration. */
export const duration: Kind<number> = kind(
  goString,
  'a duration such as "1h30m", "5s" or "200ms"',
  (json) => parseGoDuration(json as string),
  formatGoDuration
)

/** A duration that may be unset, unlike `"0s"`. */
export const optionalDuration: Kind<number | undefined> = {
  ...duration,
  write: (value) => (value === undefined ? '' : duration.write(value))
}

/** Bytes, written with a unit. */
export const byteSize: Kind<number> = kind(
  goString,
  'a size such as "500GB" or "2TiB"',
  (json) => parseByteSize(json as string),
  formatByteSize
)

/** A duration for which zero means absent, as in the Go release. */
export const positiveDuration: Kind<number> = {
  ...duration,
  read: (json) => {
    const milliseconds = duration.read(json)
    if (milliseconds === 0) throw new Error('zero')
    return milliseconds
  }
}

export const address: Kind<Multiaddr> = kind(
  goString,
  'a multiaddress such as "/ip4/127.0.0.1/tcp/9094"',
  (json) => readAddress(json as string),
  (value) => value
)

/** Multiaddresses; a single one is written as a string. */
export const addresses: Kind<Multiaddr[]> = kind(
  goStrings,
  'one or more multiaddresses such as "/ip4/0.0.0.0/tcp/9096"',
  (json) => toList(json).map(readAddress),
  (value) => (value.length === 1 ? (value[0] ?? '') : value)
)

/** Multiaddresses, always written as a list. */
export const addressList: Kind<Multiaddr[]> = kind(
  goList,
  'a list of multiaddresses',
  (json) => (json as string[]).map(readAddress),
  (value) => value
)

export const list: Kind<string[]> = kind(
  goList,
  'a list of strings',
  (json) => [...(json as string[])],
  (value) => value
)

/** Peer IDs, or `*` for all peers. */
export const trustedPeers: Kind<PeerId[] | '*'> = kind(
  goList,
  'a list of peer IDs, or ["*"] to trust all peers',
  (json) => ((json as string[]).includes('*') ? '*' : (json as string[]).map(parsePeerId)),
  (value) => (value === '*' ? ['*'] : value)
)

/** Peer IDs; invalid ones are dropped, as in the Go release. */
export const lenientPeers: Kind<PeerId[]> = kind(
  goList,
  'a list of peer IDs',
  (json) => (json as string[]).flatMap(peerOrNothing),
  (value) => value
)

export const map: Kind<Record<string, string> | null> = kind(
  goMap,
  'an object with string values, or null',
  (json) => json as Record<string, string> | null,
  toJsonMap
)

export const mapOfLists: Kind<Record<string, string[]>> = kind(
  goMapOfLists,
  'an object with lists of strings as values',
  (json) => (json ?? {}) as Record<string, string[]>,
  toJsonMap
)

/** Secret of the private network, 32 bytes; undefined if the network is open. */
export const secret: Kind<Uint8Array | undefined> = kind(
  goString,
  '64 hexadecimal digits, or "" for an unprotected network',
  (json) => decodeSecret(json as string),
  encodeSecret
)

/** One of several strings. */
export function choice<W extends string>(words: readonly W[], failure: string): Kind<W> {
  const text = kind<W>(
    goString,
    words.map((word) => JSON.stringify(word)).join(' or '),
    (json) => {
      const word = words.find((candidate) => candidate === json)
      if (word === undefined) throw new Error(failure)
      return word
    },
    (value) => value
  )
  return { ...text, isChoice: true }
}

function kind<T>(go: GoType, allowed: string, read: (json: JsonValue) => T, write: (value: T) => JsonValue): Kind<T> {
  return { go, allowed, read, write }
}

function readAddress(address: string): Multiaddr {
  parseMultiaddr(address)
  return address
}

function toList(json: JsonValue): string[] {
  if (typeof json !== 'string') return [...(json as string[])]
  return json === '' ? [] : [json]
}

function peerOrNothing(peer: string): PeerId[] {
  try {
    return [parsePeerId(peer)]
  } catch {
    return []
  }
}

function toJsonMap(value: Readonly<Record<string, string | string[]>> | null): JsonObject | null {
  return value === null ? null : Object.assign(newJsonMap(), value)
}
