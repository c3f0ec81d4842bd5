import type { Environment, ServiceConfig } from '@ipfs-cluster/config'
import { FreePorts } from '@ipfs-cluster/runtime/free-ports'
import type { Logger } from '@ipfs-cluster/runtime'
import { ClusterError } from '@ipfs-cluster/api'
import type { FollowerDirectory } from './directory.ts'
import { writeSettings } from './settings.ts'
import type { NodeChoice } from './ipfs/node.ts'

/** Context of {@link listenOnFreePorts}. */
export interface ListenContext {
  readonly directory: FollowerDirectory
  readonly env: Environment
  readonly log: Logger
}

/**
 * Replaces listen ports of the published configuration that are in use on this machine, e.g. by the follower of another
 * cluster. Later runs use the same ports. Addresses from the environment are not changed.
 */
export async function listenOnFreePorts(
  { cluster }: ServiceConfig,
  { directory, env, log }: ListenContext
): Promise<void> {
  if (env['CLUSTER_LISTENMULTIADDRESS'] !== undefined) return
  await using ports = new FreePorts()
  const wanted = cluster.listenMultiaddress
  const free = await ports.replaceBusy(wanted)
  const busy = wanted.filter((address, index) => address !== free[index])
  if (busy.length === 0) return
  log.info(`the address ${busy.join(', ')} is in use: listening on ${free.join(', ')} from now on`)
  cluster.listenMultiaddress = free
  await writeSettings(directory, { listenMultiaddress: free })
}

/** True if a start has failed because of a port in use that the next start would replace. */
export function canChooseOtherPort(err: unknown, choice: NodeChoice, env: Environment): boolean {
  const cause = err instanceof Error ? err.cause : undefined
  if (!(cause instanceof ClusterError) || !cause.message.includes('in use')) return false
  if (cause.code === 'ERR_IPFS_NODE_START') return choice.kind === 'embedded' && choice.isNew
  return cause.message.includes('/tcp/') && env['CLUSTER_LISTENMULTIADDRESS'] === undefined
}
