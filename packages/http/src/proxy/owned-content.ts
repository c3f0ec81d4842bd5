import { cidToText, ClusterError } from '@ipfs-cluster/api'
import { parsePath } from '@ipfs-cluster/dag/read'
import { parseArgument } from '../routing/parse-argument.ts'
import type { ProxiedCluster } from './route.ts'

/**
 * Checks that a user reads only below their own pins. `content.open` enforces the same rule, but possibly after the
 * response has started. Other roles can read any CID.
 *
 * @param target - target of the request line
 * @throws ClusterError `ERR_FORBIDDEN` if the caller may not read a path, `ERR_BAD_REQUEST` for a path that does not
 *   start with a CID
 */
export async function checkOwnership({ requests }: ProxiedCluster, target: string): Promise<void> {
  for (const path of new URL(target, 'http://localhost').searchParams.getAll('arg')) {
    if (path.startsWith('/ipns/')) {
      throw new ClusterError('ERR_FORBIDDEN', 'only administrators can read IPNS paths. Use the CID of the content')
    }
    const { root } = parseArgument('invalid argument', () => parsePath(path))
    if ((await requests?.owns(root)) === false) {
      throw new ClusterError('ERR_FORBIDDEN', `${cidToText(root)} is not one of your pins. Pin it first`)
    }
  }
}
