import { ClusterError } from '@ipfs-cluster/api'
import type { Consensus } from './interface.ts'

/**
 * Guards operations that change the pinset, or that draw conclusions from it about what is safe to stop.
 *
 * @throws ClusterError `ERR_CONSENSUS_FAULT` if this peer has halted, or stores the log of another cluster
 */
export function checkFault({ fault }: Pick<Consensus, 'fault'>): void {
  if (fault !== undefined) throw new ClusterError('ERR_CONSENSUS_FAULT', fault)
}
