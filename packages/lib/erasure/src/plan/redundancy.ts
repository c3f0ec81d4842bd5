import { ClusterError, REDUNDANCY_CODES } from '@ipfs-cluster/api'
import type { Redundancy } from '@ipfs-cluster/api'
import { checkCode } from '../checks.ts'
import { PARITY_BLOCK_BYTES } from '../defaults.ts'
import type { ErasureCode } from '../interface.ts'
import type { ShardSite } from './placement.ts'
import type { Tolerance } from './tolerance.ts'
import { failureDomains, fewestPeers, toleranceOf } from './tolerance.ts'

export interface RedundancyPlan {
  /** The selected code. With a single data shard, all shards are replicas. */
  readonly code: ErasureCode
  readonly tolerates: Tolerance
  /** Description for the user. */
  readonly text: string
}

/**
 * Selects the code that provides a redundancy with the least space, and determines which losses it tolerates.
 *
 * @param asked - a redundancy, or a code that the user has chosen
 * @param sites - peers that can store shards, in order of preference
 * @returns undefined for `none`
 * @throws ClusterError `ERR_NOT_ENOUGH_PEERS` if there are too few peers for the redundancy, or for a code to tolerate
 * the loss of any peer; `ERR_ADD_OPTION` for an invalid code
 */
export function planRedundancy(
  asked: Redundancy | ErasureCode,
  sites: readonly ShardSite[]
): RedundancyPlan | undefined {
  if (asked === 'none') return undefined
  const domains = failureDomains(sites).length
  const code = typeof asked === 'string' ? cheapestCode(asked, sites, domains) : checkedCode(asked, sites.length)
  const tolerates = toleranceOf(code, sites)
  return { code, tolerates, text: textOf(code, tolerates, domains) }
}

/**
 * Selects the cheapest code with one shard per peer at most. Prefers codes that tolerate the loss of a failure domain.
 */
function cheapestCode(name: keyof typeof REDUNDANCY_CODES, sites: readonly ShardSite[], domains: number): ErasureCode {
  const { data: most, parity } = REDUNDANCY_CODES[name]
  const cheapest = Math.min(most, sites.length - parity)
  const codes = Array.from({ length: Math.max(0, cheapest) }, (_, i) => ({ data: cheapest - i, parity }))
  const code = codes.find((each) => domains === 0 || toleranceOf(each, sites).domains > 0) ?? codes[0]
  if (code !== undefined) return code
  throw new ClusterError(
    'ERR_NOT_ENOUGH_PEERS',
    `redundancy ${name} needs at least ${parity + 1} peers to tolerate the ` +
      `loss of ${parity}, but found ${sites.length}`
  )
}

function checkedCode(code: ErasureCode, peers: number): ErasureCode {
  checkCode(code)
  const needed = fewestPeers(code)
  if (peers >= needed) return code
  throw new ClusterError(
    'ERR_NOT_ENOUGH_PEERS',
    `${shardsText(code)} need at least ${needed} peers to tolerate the loss of a peer, but found ${peers}`
  )
}

function textOf(code: ErasureCode, tolerates: Tolerance, domains: number): string {
  const ratio = Number(((code.data + code.parity) / code.data).toFixed(2))
  const stored = code.data === 1 ? `${ratio} replicas` : `${shardsText(code)}, ${ratio} times the size`
  const lost = tolerates.peers === 1 ? 'any peer' : `any ${tolerates.peers} peers`
  return `${stored}: tolerates the loss of ${lost}${domainsText(tolerates, domains)}`
}

function domainsText(tolerates: Tolerance, domains: number): string {
  if (domains === 0) return ''
  if (tolerates.domains === 0) return ', but not of an entire failure domain'
  return `, or any ${tolerates.domains} of ${domains} failure domains`
}

function shardsText({ data, parity }: ErasureCode): string {
  return `${data} data and ${parity} parity shards`
}

/**
 * Explains to the user why content is stored in replicas although an erasure code was requested.
 *
 * @param size - bytes of all blocks
 * @param replicas - number of replicas; -1: one on every peer. By default as many as tolerate the same losses
 * @returns undefined if the content is erasure-coded
 */
export function whyReplicas({ data, parity }: ErasureCode, size: number, replicas = parity + 1): string | undefined {
  const stored = replicas < 0 ? 'stored on every peer' : `stored as ${replicas} replicas`
  if (data === 1) return `${stored}: there are too few peers or failure domains for erasure coding to save space`
  const least = data * PARITY_BLOCK_BYTES
  if (size >= least) return undefined
  return (
    `${stored}: content under ${least / 1024} KiB is too small for erasure ` +
    `coding, which needs ${data + parity + 3} pins`
  )
}
