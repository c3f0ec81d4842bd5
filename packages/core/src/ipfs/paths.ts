import { ClusterError, parseCid } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/utils'
import type { CID } from 'multiformats/cid'

const NAMESPACES: readonly string[] = ['ipfs', 'ipns', 'ipld']

/** A valid IPFS path in normal form. */
export interface IpfsPath {
  /** `/ipfs/bafy.../a/b`, without a trailing slash. */
  text: string
  /** Set if the path is just a CID, which needs no resolving. */
  cid: CID | undefined
}

/**
 * Parses `/ipfs/<cid>/...`, `/ipns/<name>/...` and `/ipld/<cid>/...`. Any other text is a path below `/ipfs/`.
 *
 * @throws ClusterError `ERR_BAD_REQUEST`
 */
export function parseIpfsPath(path: string): IpfsPath {
  const segments = path.split('/').filter((segment) => segment !== '')
  const namespace = path.startsWith('/') && NAMESPACES.includes(segments[0] ?? '') ? segments.shift() : 'ipfs'
  const [root, ...rest] = segments
  if (root === undefined) throw invalidPath(path, 'path does not have enough components')
  const text = `/${namespace}/${segments.join('/')}`
  if (namespace === 'ipns') return { text, cid: undefined }
  const cid = parseRoot(path, root)
  return { text, cid: rest.length === 0 ? cid : undefined }
}

function parseRoot(path: string, root: string): CID {
  try {
    return parseCid(root)
  } catch (cause) {
    throw invalidPath(path, messageOf(cause))
  }
}

function invalidPath(path: string, reason: string): ClusterError {
  return new ClusterError('ERR_BAD_REQUEST', `invalid path ${JSON.stringify(path)}: ${reason}`)
}
