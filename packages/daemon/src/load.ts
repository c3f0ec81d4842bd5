import { displayServiceConfig } from '@ipfs-cluster/config'
import { heapGrowth } from '@ipfs-cluster/runtime'
import { lockRaftDirectory } from './datastore/raft-lock.ts'
import { during } from './failure.ts'
import { prepare } from './prepare.ts'
import type { DaemonInit } from './prepare.ts'
import type { runPeer } from './run.ts'

/**
 * Loads the peer on demand, since loading all its modules would slow down short commands. Also limits the growth of the
 * heap of this process. Call it before {@link runDaemon} to use the time of a wait.
 */
export async function loadPeer(): Promise<typeof runPeer> {
  heapGrowth.limit()
  return (await import('./run.ts')).runPeer
}

/**
 * Runs a peer until a signal stops it, or it is removed from the cluster.
 *
 * @returns the exit status
 * @throws ExitError if the peer cannot be started, is stopped during its start, or its consensus halts
 */
export async function runDaemon(init: DaemonInit): Promise<number> {
  const log = init.logger.forComponent('service')
  for (const line of ['Configuration:', ...displayServiceConfig(init.config).split('\n')]) log.debug(line)
  await using _lock = await during('locking the Raft directory', () => lockRaftDirectory(init))
  const prepared = await prepare(init)
  // The node follows the checks, because it would create an empty repository in place of a missing volume.
  prepared.ownNode?.launch()
  try {
    const run = await loadPeer()
    return await run(init, prepared)
  } catch (err) {
    await prepared.ownNode?.stop()
    throw err
  }
}
