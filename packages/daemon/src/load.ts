import { heapGrowth } from '@ipfs-cluster/runtime'
import type { DaemonInit } from './run.ts'

/**
 * Loads the peer on demand, since loading all its modules would slow down short commands. Also limits the growth of the
 * heap of this process.
 *
 * @returns `runDaemon`
 */
export async function loadDaemon(): Promise<(init: DaemonInit) => Promise<number>> {
  heapGrowth.limit()
  return (await import('./run.ts')).runDaemon
}
