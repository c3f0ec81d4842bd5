import type { PeerId, Pin } from '@ipfs-cluster/api'

/** Later peers share this turn, so that none keeps work in memory for long. */
const LAST_TURN = 5

/**
 * The position of a peer in the order in which peers do the work for a pin, starting at 0. Allocated peers come first.
 * This runs for every pin, so it uses the digest in the key instead of the hash of `closestPeer`.
 *
 * @param writers - sorted
 */
export function turnOf(peer: PeerId, writers: readonly PeerId[], key: string, allocations: Pin['allocations']): number {
  const start = (31 * key.charCodeAt(key.length - 3) + key.charCodeAt(key.length - 2)) % writers.length
  const rotated = [...writers.slice(start), ...writers.slice(0, start)]
  const order = new Set([...rotated.filter((each) => allocations?.includes(each)), ...rotated])
  return Math.min([...order].indexOf(peer), LAST_TURN)
}
