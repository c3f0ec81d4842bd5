import { ClusterError, isHeld } from '@ipfs-cluster/api'
import { isTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { pinKeyToCid } from '../../state/codec/index.ts'
import { isOutOfSpace } from '../../ipfs/index.ts'
import { MAX_LISTED_HOLDINGS } from '../../tracker/index.ts'
import type { PinState } from '../../state/index.ts'
import { MAX_DIRECT_CHECKS } from './defaults.ts'
import type { HoldingsSource, PeerHoldings } from './interface.ts'

/**
 * Bytes in the repository of a Go peer's IPFS node.
 *
 * @returns undefined if the peer responds, but its IPFS node does not
 */
export async function goRepoSize(source: HoldingsSource, options: AbortOptions): Promise<bigint | undefined> {
  try {
    return (await source.repoStat(options)).repoSize
  } catch (err) {
    if (err instanceof ClusterError && err.code === 'ERR_RPC_REMOTE' && !isTimeout(err)) return undefined
    throw err
  }
}

/**
 * Derives the holdings of a Go peer from the status of all its pins. The peer scans its pinset for that. `isFull` is
 * only a suspicion, because it comes from the text of errors.
 */
export async function listGoHoldings(
  source: HoldingsSource,
  state: Pick<PinState, 'get'>,
  options: AbortOptions
): Promise<PeerHoldings> {
  const missing: string[] = []
  const failed: string[] = []
  const lost: string[] = []
  let pinsetSize = 0
  let unlisted = 0
  let isFull = false
  for await (const pins of source.list(0, options)) {
    for (const pin of pins) {
      const { status, error } = pin.peers[0].info ?? { status: pin.peers[0].status, error: '' }
      if (status.startsWith('unpin')) continue
      pinsetSize++
      if (isHeld({ status, error }) || status === 'remote' || status === 'sharded') continue
      isFull ||= isOutOfSpace(error)
      if (missing.length + lost.length >= MAX_LISTED_HOLDINGS) unlisted++
      else if (status === 'unexpectedly_unpinned') lost.push(pin.key)
      else missing.push(pin.key)
      if (status === 'pin_error' && failed.length < MAX_LISTED_HOLDINGS) failed.push(pin.key)
    }
  }
  const unverified: string[] = []
  let checks = 0
  for (const key of lost) {
    const cid = pinKeyToCid(key)
    // The listing of a Go peer reports every direct pin as lost; its status of a single pin is right.
    const pin = await state.get(cid, options)
    if (pin?.maxDepth !== 0) missing.push(key)
    else if (pin.type !== 'pin') continue
    else if (checks++ >= MAX_DIRECT_CHECKS) unverified.push(key)
    else if (!isHeld(await source.status(cid, options))) missing.push(key)
  }
  return {
    node: 'up',
    isFull,
    isBehind: false,
    pinsetSize,
    missing,
    ...(failed.length > 0 && { failed }),
    unverified,
    retained: [],
    unlisted,
    unlistedRetained: 0
  }
}
