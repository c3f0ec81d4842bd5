import type { PeerId } from '@ipfs-cluster/api'

/** True if every peer is trusted, so that the cluster has no followers to tell apart. No list has the empty peer ID. */
export function trustsAll(isTrusted: (peer: PeerId) => boolean): boolean {
  return isTrusted('')
}
