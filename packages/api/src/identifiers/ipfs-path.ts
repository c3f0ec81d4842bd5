import type { CID } from 'multiformats/cid'
import { cidToText } from './cid-text.ts'
import { parseCid, tryParseCid } from './cid.ts'
import { ClusterError } from '../errors.ts'

const NAMESPACES = ['ipfs', 'ipns', 'ipld'] as const

/** A valid IPFS path in normal form. */
export interface IpfsPath {
  /** `/ipfs/bafy.../a/b`, without a trailing slash. */
  text: string
  /** Set if the path is just a CID, which needs no resolving. */
  cid: CID | undefined
}

/**
 * Splits a content path into its segments, without validating them. The first segment is the namespace: `ipfs://`,
 * `ipns://` and their forms without slashes name it, and `ipfs` is assumed unless the path is absolute. Dot segments
 * are removed lexically, as in Kubo.
 */
export function splitIpfsPath(path: string): string[] {
  // A CID in Base64 can contain slashes, so the path is first tried as a single CID.
  const cid = /^m.*\//i.test(path) ? tryParseCid(path) : undefined
  if (cid !== undefined) return ['ipfs', cidToText(cid)]
  const text = path.replace(/^(ipfs|ipns|ipld)[:/]/i, (_, scheme: string) => `/${scheme.toLowerCase()}/`)
  const segments = text.startsWith('/') ? [] : ['ipfs']
  for (const segment of text.split('/')) {
    if (segment === '..') segments.pop()
    else if (segment !== '' && segment !== '.') segments.push(segment)
  }
  const [first = ''] = segments
  return isNamespace(first) || tryParseCid(first) === undefined ? segments : ['ipfs', ...segments]
}

/**
 * Parses `/ipfs/<cid>/...`, `/ipns/<name>/...`, `/ipld/<cid>/...` and their URIs, such as `ipfs://<cid>/...`. Any other
 * text is a path below `/ipfs/`.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` if the path has no root, or an invalid CID as its root
 */
export function parseIpfsPath(path: string): IpfsPath {
  const segments = splitIpfsPath(path)
  const namespace = isNamespace(segments[0]) ? segments.shift() : 'ipfs'
  const [root, ...rest] = segments
  if (root === undefined) throw invalidPath(path, 'path does not have enough components')
  const text = `/${namespace}/${segments.join('/')}`
  if (namespace === 'ipns') return { text, cid: undefined }
  const cid = parseRoot(path, root)
  return { text, cid: rest.length === 0 ? cid : undefined }
}

/**
 * Parses a CID, or a path that needs no resolving, such as `/ipfs/<cid>` or `ipfs://<cid>`.
 *
 * @throws ClusterError `ERR_BAD_CID` if the text is neither a CID nor such a path
 */
export function parseCidOrRootPath(text: string): CID {
  const [namespace, root = text, ...rest] = splitIpfsPath(text)
  return parseCid((namespace === 'ipfs' || namespace === 'ipld') && rest.length === 0 ? root : text)
}

function isNamespace(segment: string | undefined): boolean {
  return NAMESPACES.some((namespace) => namespace === segment)
}

function parseRoot(path: string, root: string): CID {
  try {
    return parseCid(root)
  } catch (cause) {
    throw invalidPath(path, cause instanceof Error ? cause.message : 'malformed')
  }
}

function invalidPath(path: string, reason: string): ClusterError {
  return new ClusterError('ERR_BAD_REQUEST', `invalid path ${JSON.stringify(path)}: ${reason}`)
}
