import { ClusterError } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'

/**
 * Runs a parser on an argument of a request.
 *
 * @param prefix - text of the Go release before the message of the parser
 * @throws ClusterError `ERR_BAD_REQUEST` if the parser throws
 */
export function parseArgument<T>(prefix: string, parse: () => T): T {
  try {
    return parse()
  } catch (cause) {
    throw new ClusterError('ERR_BAD_REQUEST', `${prefix}: ${messageOf(cause)}`, { cause })
  }
}
