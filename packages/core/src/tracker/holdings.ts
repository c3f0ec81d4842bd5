import { cidBytesToText } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { IpfsConnector } from '../ipfs/interface.ts'
import type { PinState } from '../state/interface.ts'
import { bytesOfKey, cidOfKey, pinKeyOf } from '../state/cid-key.ts'
import { AUDIT_SIZE, MAX_LISTED_HOLDINGS } from './defaults.ts'
import type { Operation } from './queue/operation.ts'
import type { Operations } from './queue/operations.ts'

/**
 * Differences between the pins that are allocated to a peer and the pins that its IPFS node holds. The node holds every
 * allocated pin that is not accounted for here. Pins are given by their keys in the pinset.
 */
export interface Holdings {
  /** Number of pins in the pinset of the peer. */
  pinsetSize: number
  /** Allocated pins that are queued, pinning or failed. */
  missing: string[]
  /** Pins that the node may or may not hold: they have changed, and are too many to look up. */
  unverified: string[]
  /** Pins that the node holds although they are allocated to other peers. */
  retained: string[]
  /** Missing or retained pins whose replica on the node is damaged. @default none */
  damaged?: string[] | undefined
  /** Missing pins whose last attempt has failed, and that have fetched no block since. @default none */
  failed?: string[] | undefined
  /** Pins whose replica lacks only blocks whose loss is accepted. Such a replica raises no alarm. @default none */
  acceptedLoss?: string[] | undefined
  /**
   * Pins that this peer has never completed since they were first allocated to it. The list can be incomplete.
   *
   * @default none
   */
  unfetched?: string[] | undefined
  /** Upper bound of the allocated pins that are missing or unverified, but not listed. */
  unlisted: number
  /** Number of retained pins that are not listed. */
  unlistedRetained: number
}

interface HoldingsSources {
  ipfs: Pick<IpfsConnector, 'findPins'>
  state: Pick<PinState, 'get'>
}

/**
 * Lists the operations that affect which pins the IPFS node holds, at most {@link MAX_LISTED_HOLDINGS}. If there are
 * more, only failed and retained pins are listed, because a long queue changes too fast for a list.
 */
export async function listHoldings(
  operations: Pick<Operations, 'values' | 'counts' | 'retained'>,
  sources: HoldingsSources,
  options: AbortOptions
): Promise<Omit<Holdings, 'pinsetSize'>> {
  const { missing, unverified, retained: listed, ...unlisted } = selectOperations(operations)
  const notHeld = new Set(listed.length <= AUDIT_SIZE ? await findLacking(listed, sources, options) : [])
  const retained = listed.filter((operation) => !notHeld.has(operation))
  if (unverified.length <= AUDIT_SIZE) {
    const lacking = new Set(await findLacking(unverified, sources, options))
    for (const operation of unverified.splice(0)) {
      if (operation.kind === 'pin' && lacking.has(operation)) missing.push(operation)
      else if (operation.kind === 'remote' && !lacking.has(operation)) retained.push(operation)
    }
  }
  const failed = missing.filter(({ phase, isRetry, attempts }) => (phase === 'error' || isRetry) && attempts > 0)
  return {
    ...unlisted,
    missing: missing.map(keyOf),
    unverified: unverified.map(keyOf),
    retained: retained.map(keyOf),
    ...(failed.length > 0 && { failed: failed.map(keyOf) })
  }
}

/**
 * Returns the operations whose CIDs the IPFS node has not pinned, or has pinned only directly where the whole DAG is
 * wanted. If the node refuses a CID, a retained replica counts as held, as it was at the last check, and any other as
 * lacking.
 */
export async function findLacking(
  operations: readonly Operation[],
  sources: HoldingsSources,
  options: AbortOptions
): Promise<Operation[]> {
  const lacking = new Map(operations.map((operation) => [cidBytesToText(bytesOfKey(operation.key)), operation]))
  const onRefused = (cid: string): void => {
    if (lacking.get(cid)?.retainedAt !== undefined) lacking.delete(cid)
  }
  const find = async (type: 'recursive' | 'direct'): Promise<Iterable<string>> =>
    lacking.size === 0 ? [] : sources.ipfs.findPins(type, [...lacking.keys()], { ...options, onRefused })
  for (const cid of await find('recursive')) lacking.delete(cid)
  for (const cid of await find('direct')) {
    const key = lacking.get(cid)?.key
    const pin = key === undefined ? undefined : await sources.state.get(cidOfKey(key), options)
    if (pin?.maxDepth === 0 && pin.type !== 'meta-pin') lacking.delete(cid)
  }
  return [...lacking.values()]
}

function selectOperations(
  operations: Pick<Operations, 'values' | 'counts' | 'retained'>
): Record<'missing' | 'unverified' | 'retained', Operation[]> & Pick<Holdings, 'unlisted' | 'unlistedRetained'> {
  const { queued, running, error } = operations.counts.pin
  const listsAll = queued + running + error + operations.retained.size <= MAX_LISTED_HOLDINGS
  const listed = [...operations.retained.values().take(listsAll ? Infinity : MAX_LISTED_HOLDINGS / 2)]
  // A recheck is requested when the IPFS node has lost retained content, so such a pin is reported as unverified.
  const isRechecked = ({ phase, attempts }: Operation): boolean => phase !== 'error' && attempts <= 1
  const retained = listed.filter((operation) => !isRechecked(operation))
  const unverified = listed.filter(isRechecked)
  const missing: Operation[] = []
  let unlisted = queued + running + error
  let unlistedRetained = operations.retained.size - listed.length
  const hasPlace = (): boolean => retained.length + missing.length + unverified.length < MAX_LISTED_HOLDINGS
  for (const operation of operations.values()) {
    if (operation.kind === 'pin') {
      const hasFailed = operation.error !== '' && operation.attempts > 0
      if (!(listsAll || hasFailed) || !hasPlace()) continue
      const list = operation.mayBeHeld && !hasFailed && operation.blocks === 0 ? unverified : missing
      list.push(operation)
      unlisted--
    } else if (operation.kind === 'remote' && operation.mayBeHeld && operation.retainedAt === undefined) {
      if (hasPlace()) unverified.push(operation)
      else unlistedRetained++
    }
  }
  return { missing, unverified, retained, unlisted, unlistedRetained }
}

function keyOf({ key }: Operation): string {
  return pinKeyOf(key)
}
