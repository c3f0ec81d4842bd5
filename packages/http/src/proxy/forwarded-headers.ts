import type { IncomingMessage } from 'node:http'
import { CALLER_HEADER, currentCaller } from '@ipfs-cluster/runtime'

/** A flat list of alternating header names and values. */
export type RawHeaders = string[]

/** Headers for a single connection, which proxies must not forward (RFC 9110, 7.6.1). */
const HOP_BY_HOP: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-authenticate',
  'proxy-authorization',
  'proxy-connection',
  'te',
  'transfer-encoding',
  'upgrade'
])

/** Headers by which Kubo recognizes web pages, to apply its own CORS rules. */
const PAGE_HEADERS = ['origin', 'referer', 'user-agent']

/**
 * Returns the headers for a request to the node: the headers of the client, plus its address in `X-Forwarded-For`.
 *
 * @param credentials - headers that replace `Authorization`. By default, that header is forwarded
 * @param isAllowedPage - true if the proxy has allowed the origin, so that the node must not refuse it
 */
export function forwardedHeaders(
  { rawHeaders, socket }: IncomingMessage,
  credentials?: Readonly<Record<string, string>>,
  isAllowedPage = false
): RawHeaders {
  const dropped = isAllowedPage
    ? new Set([...connectionNames(rawHeaders), ...PAGE_HEADERS])
    : connectionNames(rawHeaders)
  const addresses: string[] = []
  const headers: RawHeaders = Object.entries(credentials ?? {}).flat()
  for (const [name, value] of pairs(rawHeaders)) {
    const lower = name.toLowerCase()
    if (lower === 'authorization' && credentials !== undefined) continue
    if (lower === 'x-forwarded-for') addresses.push(value)
    // node:http has responded to `Expect: 100-continue` already. Trailers of requests are not forwarded.
    else if (!['expect', 'trailer', CALLER_HEADER].includes(lower) && !dropped.has(lower)) headers.push(name, value)
  }
  if (socket.remoteAddress !== undefined) addresses.push(socket.remoteAddress)
  const caller = currentCaller()
  if (caller !== undefined) headers.push(CALLER_HEADER, caller)
  if (addresses.length > 0) headers.push('X-Forwarded-For', addresses.join(', '))
  return headers
}

/**
 * Headers of a response of the node for the client.
 *
 * @param isChunked - true if the client gets a chunked body, which trailers require
 */
export function relayedHeaders(raw: RawHeaders, isChunked: boolean): RawHeaders {
  const dropped = connectionNames(raw)
  return pairs(raw)
    .filter(([name]) => !dropped.has(name.toLowerCase()) && (isChunked || name.toLowerCase() !== 'trailer'))
    .flat()
}

/** @param name - header name in lower case */
export function hasHeader(raw: RawHeaders, name: string): boolean {
  return raw.some((text, i) => i % 2 === 0 && text.toLowerCase() === name)
}

/** Lower-case names of the headers not to forward: the hop-by-hop headers, and the headers that `Connection` lists. */
function connectionNames(raw: readonly string[]): ReadonlySet<string> {
  const listed = pairs(raw)
    .filter(([name]) => name.toLowerCase() === 'connection')
    .flatMap(([, value]) => value.split(','))
    .map((name) => name.trim().toLowerCase())
  return listed.length === 0 ? HOP_BY_HOP : new Set([...HOP_BY_HOP, ...listed])
}

function pairs(raw: readonly string[]): [name: string, value: string][] {
  return Array.from({ length: raw.length >> 1 }, (_, i) => [raw[2 * i] ?? '', raw[2 * i + 1] ?? ''])
}
