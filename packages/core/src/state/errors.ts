import { cidToText, ClusterError } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'

/** Error for an operation that needs a damaged pin. */
export function unreadablePin(cid: CID): ClusterError {
  return new ClusterError('ERR_PIN_UNREADABLE', `the stored pin of ${cidToText(cid)} cannot be read`)
}

/**
 * Error for a CID that is not pinned. Users also get it for the pins of others, so that they cannot distinguish the two
 * cases.
 */
export function notPinned(): ClusterError {
  return new ClusterError('ERR_NOT_PINNED', 'pin is not part of the pinset')
}
