import { searchKey } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'

/** Comparison of names: equal or contained, and case-sensitive or not (`i`). */
export type Match = 'exact' | 'iexact' | 'partial' | 'ipartial'
export const MATCHES: readonly Match[] = ['exact', 'iexact', 'partial', 'ipartial']

/** Filter for pins by their stored data. */
export interface PinFilter {
  /** Name to match. An empty text matches any name. */
  readonly name: string
  readonly match: Match
  /** Exclusive bounds of the creation time, in milliseconds since the Unix epoch. */
  readonly before: number
  readonly after: number
  /** Entries that the metadata of the pin must contain. */
  readonly metadata: ReadonlyMap<string, string>
  /** A peer that the pin must be allocated to. Only `scan` applies it. @default any peer */
  readonly peer?: PeerId
  /** The start of the CID. Only `scan` applies it. @default any CID */
  readonly cidPrefix?: string
}

/** Fields of a pin that are searched. */
export interface SearchedPin {
  readonly name: string
  readonly metadata: ReadonlyMap<string, string>
}

/** True for pins that match a filter. @param created - milliseconds since the Unix epoch */
export type PinPredicate = (pin: SearchedPin, created: number) => boolean

export function pinPredicate(filter: PinFilter): PinPredicate {
  const { before, after, metadata } = filter
  const hasName = namePredicate(filter)
  const entries = [...metadata]
  return (pin, created) =>
    created < before &&
    created > after &&
    hasName(pin.name) &&
    entries.every(([key, value]) => pin.metadata.get(key) === value)
}

function namePredicate({ name, match }: PinFilter): (given: string) => boolean {
  if (name === '') return () => true
  const lower = searchKey(name)
  switch (match) {
    case 'exact':
      return (given) => given === name
    case 'iexact':
      return (given) => searchKey(given) === lower
    case 'partial':
      return (given) => given.includes(name)
    case 'ipartial':
      return (given) => searchKey(given).includes(lower)
  }
}
