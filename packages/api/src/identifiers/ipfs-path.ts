import type { CID } from 'multiformats/cid'
import { cidToText } from './cid-text.ts'
import { parseCid, tryParseCid } from './cid.ts'
import { ClusterError } from '../errors.ts'
import { redactUrl } from '../redact.ts'

const NAMESPACES = ['ipfs', 'ipns', 'ipld'] as const

/** Captures the host and the path. `URL` would change the letter case of a CID in the host. */
const WEB_URL = /^https?:\/\/(?:[^/?#]*@)?([^/?#]*)([^?#]*)/i

/** Length from which the first label of a host is meant as a CID, even if it is mistyped. */
const MIN_CID_LABEL = 32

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
 * Parses content as a user types or pastes it: a text for {@link parseIpfsPath}, or the URL of a path or subdomain
 * gateway. Only the content matters, so the gateway and the query are dropped.
 *
 * @throws like {@link parseIpfsPath}, also for a URL that names no content
 */
export function parseTypedPath(text: string): IpfsPath {
  return parseIpfsPath(withoutGateway(text))
}

/**
 * Parses a CID, or a path or URL for {@link parseTypedPath} that needs no resolving, such as `ipfs://<cid>`.
 *
 * @throws ClusterError `ERR_BAD_CID` if the text is none of those, `ERR_BAD_REQUEST` for a URL that names no content
 */
export function parseCidOrRootPath(text: string): CID {
  const path = withoutGateway(text)
  const [namespace, root = path, ...rest] = splitIpfsPath(path)
  if ((namespace === 'ipfs' || namespace === 'ipld') && rest.length === 0) return parseCid(root)
  if (!WEB_URL.test(text)) return parseCid(path)
  throw new ClusterError('ERR_BAD_CID', `invalid cid: the URL names the path ${JSON.stringify(path)}, not only a CID`)
}

/** Like {@link parseCidOrRootPath}, but returns undefined instead of throwing. */
export function tryParseCidOrRootPath(text: string): CID | undefined {
  try {
    return parseCidOrRootPath(text)
  } catch {
    return undefined
  }
}

/** Converts a URL to its content path (https://specs.ipfs.tech/http-gateways/). Other texts stay as they are. */
function withoutGateway(text: string): string {
  const [, host, encoded = ''] = WEB_URL.exec(text) ?? []
  if (host === undefined) return text.replace(/^(ip[fn]s:\/\/[^/?#]+\/?)[?#].*/is, '$1')
  const path = encoded.replace(/(?:%[\da-f]{2})+/gi, (escapes) => unescaped(text, escapes))
  const [, label = '', namespace] = /^([^.]+)\.(ip[fn]s)\./.exec(host) ?? []
  // In a label, a DNSLink name has "-" for each dot, and "--" for each hyphen.
  if (namespace === 'ipns') return `/ipns/${label.replace(/--?/g, (dash) => (dash === '-' ? '.' : '-'))}${path}`
  // The host of a path gateway can look like a subdomain, as `gateway.ipfs.io` does.
  if (namespace === 'ipfs' && (label.length >= MIN_CID_LABEL || tryParseCid(label) !== undefined))
    return `/ipfs/${label}${path}`
  if (/^\/ip[fn]s\//.test(path)) return path
  throw invalidPath(redactUrl(text), 'a gateway URL has the form https://HOST/ipfs/CID or https://CID.ipfs.HOST')
}

function unescaped(url: string, escapes: string): string {
  try {
    return decodeURIComponent(escapes)
  } catch {
    throw invalidPath(redactUrl(url), 'its percent-encoding is not UTF-8')
  }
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
