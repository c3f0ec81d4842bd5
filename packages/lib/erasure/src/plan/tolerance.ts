import type { ErasureCode } from '../interface.ts'
import type { ShardSite } from './placement.ts'
import { placeShards } from './placement.ts'

/** Number of peers, or of failure domains, of which any may be lost at once without losing content. */
export interface Tolerance {
  readonly peers: number
  readonly domains: number
}

/** Determines the losses that a code tolerates if its shards are placed by {@link placeShards}. */
export function toleranceOf({ data, parity }: ErasureCode, sites: readonly ShardSite[]): Tolerance {
  const holders = placeShards(sites, data + parity)
  const inDomain = (domain: string): number => holders.filter(({ domains }) => domains.includes(domain)).length
  const onPeers = Map.groupBy(holders, ({ peer }) => peer)
  return {
    peers: survivableLosses(
      Array.from(onPeers.values(), ({ length }) => length),
      parity
    ),
    domains: survivableLosses(failureDomains(sites).map(inDomain), parity)
  }
}

/**
 * Returns the failure domains of peers. Ignores kinds of domains that are the same for all peers or different for each:
 * losing such a domain equals losing all peers or a single one.
 */
export function failureDomains(sites: readonly ShardSite[]): string[] {
  const kinds = sites[0]?.domains.map((_, kind) => new Set(sites.map(({ domains }) => domains[kind] ?? ''))) ?? []
  return kinds.filter(({ size }) => size > 1 && size < sites.length).flatMap((values) => [...values])
}

/** Minimum number of peers on which a code tolerates the loss of any one. */
export function fewestPeers({ data, parity }: ErasureCode): number {
  return Math.ceil((data + parity) / parity)
}

/**
 * Returns the number of holders of which any may be lost at once.
 *
 * @param shards - number of shards of each holder
 * @param spare - number of shards that may be lost
 */
export function survivableLosses(shards: readonly number[], spare: number): number {
  let lost = 0
  const losses = shards.toSorted((a, b) => b - a).map((count) => (lost += count))
  return losses.filter((count) => count <= spare).length
}
