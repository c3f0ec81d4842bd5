import { posix } from 'node:path'
import { escapeHtml, parseQuery } from '@ipfs-cluster/api'
import type { QueryParams } from '@ipfs-cluster/api'
import { decodeEscapes } from './escapes.ts'
import type { Reply } from '../reply/reply.ts'

/** Matches the parts of a path that need normalization. Other paths take a fast path. */
const NEEDS_NORMALIZATION = /%|\/\/|\/\.|\/$|#|^[^/]/

/** Target of a request line, as the router matches it. */
export interface NormalizedTarget {
  /** Path with each segment decoded and encoded again, and the query as the client sent it. */
  readonly url: string
  /** Redirect to the normalized path, or the refusal of a malformed one. */
  readonly redirect?: Reply
}

/**
 * Normalizes the target of a request, so that `/%76ersion` equals `/version`, and `%2F` equals a slash. A path that
 * ends in a slash is redirected to the path without it (307). A path with `//` or dot segments is redirected to the
 * normalized path (308, which keeps the method).
 */
export function normalizeTarget(
  target: string,
  method: string,
  trailingSlash: 'redirect' | 'keep' = 'redirect'
): NormalizedTarget {
  const mark = target.indexOf('?')
  const path = mark < 0 ? target : target.slice(0, mark)
  if (!NEEDS_NORMALIZATION.test(path)) return { url: target }
  const decoded = decodeEscapes(withoutAuthority(path))
  if (decoded === undefined) return { url: '/', redirect: badRequest() }
  const query = mark < 0 ? '' : target.slice(mark)
  const url = decoded.split('/').map(encodeURIComponent).join('/') + query
  if (decoded === '/' || !decoded.startsWith('/')) return { url }
  if (trailingSlash === 'redirect' && decoded.endsWith('/')) {
    return { url, redirect: withoutSlash(decoded.slice(0, -1), query, method) }
  }
  const clean = posix.normalize(decoded)
  return clean === decoded ? { url } : { url, redirect: redirectTo(308, location(clean, query)) }
}

/** Query parameters of a target. */
export function queryOf(target: string): ReadonlyMap<string, string> & QueryParams {
  const mark = target.indexOf('?')
  return parseQuery(mark < 0 ? '' : target.slice(mark + 1))
}

/** Path of a target in absolute form (`GET http://host/path`), which servers must accept (RFC 9112, 3.2.2). */
export function withoutAuthority(path: string): string {
  const [origin] = /^https?:\/\/[^/]*/i.exec(path) ?? ['']
  return origin === '' ? path : path.slice(origin.length) || '/'
}

function withoutSlash(path: string, query: string, method: string): Reply {
  const target = location(path, query)
  if (method !== 'GET' && method !== 'HEAD') return redirectTo(307, target)
  const href = escapeHtml(target)
  const headers = ['Content-Type', 'text/html; charset=utf-8', 'Location', target]
  return { kind: 'document', status: 307, bare: true, headers, body: `<a href="${href}">Temporary Redirect</a>.\n\n` }
}

/**
 * Encodes a redirect location. Leading slashes are collapsed, because browsers would interpret `//` as another host.
 */
function location(path: string, query: string): string {
  return encodeURI(path.replace(/^\/{2,}/, '/')).replace(/[?#]/g, encodeURIComponent) + query
}

function redirectTo(status: number, target: string): Reply {
  return { kind: 'document', status, bare: true, headers: ['Location', target], body: '' }
}

function badRequest(): Reply {
  const headers = ['Content-Type', 'text/plain; charset=utf-8', 'Connection', 'close']
  return { kind: 'document', status: 400, bare: true, withoutCors: true, headers, body: '400 Bad Request' }
}
