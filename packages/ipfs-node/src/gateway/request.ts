import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { GatewayError } from './errors.ts'
import { negotiate } from './formats.ts'
import type { Negotiated } from './formats.ts'

export interface Host {
  /** Host name in lowercase, without port and final dot. Empty if an HTTP/1.0 client sent no host. */
  name: string
  /** Port with its leading colon, or an empty string. */
  port: string
}

/** A request whose URL and host are validated. */
export interface GatewayRequest extends Negotiated {
  method: string
  headers: IncomingHttpHeaders
  host: Host
  /** Valid `X-Forwarded-Host`, which any client can send. */
  forwardedHost: Host | undefined
  /** Percent-encoded path. It contains no double slash, after which a browser would expect another host. */
  pathname: string
  /** Decoded parts of the path. None is empty, `.` or `..`. */
  segments: string[]
  /** Query with its question mark, or empty. */
  search: string
  query: URLSearchParams
}

/** @throws GatewayError with status 400 if the URL or the host is invalid */
export function parseRequest({ method = '', url: target = '/', headers }: IncomingMessage): GatewayRequest {
  // Clients that use the gateway as an HTTP proxy send an absolute URL, which overrides `Host`.
  const isAbsolute = !target.startsWith('/')
  const url = URL.parse(isAbsolute ? target : `http://localhost${target}`)
  if (url === null || !/^https?:$/.test(url.protocol)) throw new GatewayError(400, 'invalid URL')
  const host = parseHost(isAbsolute ? url.host : (headers.host ?? ''))
  if (host === undefined) throw new GatewayError(400, 'invalid Host header: expected a host name and an optional port')
  const forwarded = firstValue(headers['x-forwarded-host'])
  return {
    method,
    headers,
    host,
    forwardedHost: forwarded === undefined ? undefined : parseHost(forwarded),
    pathname: url.pathname.replace(/\/{2,}/g, '/'),
    segments: decodePath(url.pathname),
    search: url.search,
    query: url.searchParams,
    ...negotiate(url.searchParams.get('format'), headers.accept)
  }
}

/** True if the client forbids fetching blocks from other nodes. */
export function isOnlyIfCached(headers: IncomingHttpHeaders): boolean {
  return headers['cache-control']?.includes('only-if-cached') === true
}

/** Scheme that the client has used, according to a reverse proxy. */
export function schemeOf({ headers }: GatewayRequest): 'http' | 'https' {
  return firstValue(headers['x-forwarded-proto']) === 'https' ? 'https' : 'http'
}

/** First value of a header to which each proxy appends one. */
function firstValue(header: string | string[] | undefined): string | undefined {
  return header?.toString().split(',', 1)[0]?.trim()
}

/** @throws GatewayError if the path is malformed, or could leave its root */
export function decodePath(pathname: string): string[] {
  let segments: string[]
  try {
    segments = decodeURIComponent(pathname).split('/')
  } catch (err) {
    throw new GatewayError(400, 'invalid path: bad percent-encoding', { cause: err })
  }
  if (segments.includes('..')) throw new GatewayError(400, 'invalid path: it must not contain ".."')
  return segments.filter((segment) => segment !== '' && segment !== '.')
}

/** Percent-encodes each segment, and puts a slash before it. */
export function encodePath(segments: readonly string[]): string {
  return segments.map((segment) => `/${encodeURIComponent(segment)}`).join('')
}

function parseHost(text: string): Host | undefined {
  const [, name, port = ''] = /^([\w.-]{0,254}|\[[\w:.%]{2,64}\])(:\d{0,5})?$/.exec(text) ?? []
  return name === undefined ? undefined : { name: name.toLowerCase().replace(/\.$/, ''), port }
}
