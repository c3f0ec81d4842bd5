import { hash } from 'node:crypto'
import { DAG_PB, RAW } from '@ipfs-cluster/dag'
import { NoLinkError } from '../errors.ts'
import { isDomain } from '../names/ipns.ts'
import { carReply } from './car.ts'
import { blockReply, codecReply } from './codecs.ts'
import { isKnownTag } from './conditions.ts'
import { admitName, Content, maxAge } from './content.ts'
import type { Entry } from './content.ts'
import type { ConfiguredHost, RequestContext, Route } from './context.ts'
import { GatewayError } from './errors.ts'
import { fallbackReply } from './fallback.ts'
import { isWebFormat } from './formats.ts'
import { checkOrigin } from './origins.ts'
import type { Reply } from './reply.ts'
import { bytesReply, formatHeaders } from './representation.ts'
import type { GatewayRequest } from './request.ts'
import { findRoute } from './routes.ts'
import { tarReply, unixfsReply } from './unixfs.ts'

const ALLOW = { Allow: 'GET, HEAD, OPTIONS' }
/** Headers that a response with status 304 repeats. */
const VALIDATION_HEADERS = new Set(['Cache-Control', 'Content-Location', 'ETag', 'X-Ipfs-Path', 'X-Ipfs-Roots'])

/** Routes, admits and resolves a request. The body of the reply is read later. */
export async function handleRequest(context: RequestContext, configured: ConfiguredHost | undefined): Promise<Reply> {
  const { request, init } = context
  checkOrigin(context, configured)
  if (request.method === 'OPTIONS') return { status: 204, headers: ALLOW }
  const route = await findRoute(context, configured)
  if (request.method !== 'GET' && request.method !== 'HEAD') {
    throw new GatewayError(405, `method ${request.method} not allowed: the gateway is read-only`, { headers: ALLOW })
  }
  if ('status' in route) return route
  if (init.trustlessOnly === true && route.via !== 'site' && !isVerifiable(request, route)) {
    const choices = '/ipfs/CID?format=raw, /ipfs/CID/PATH?format=car or /ipns/KEY?format=ipns-record'
    throw new GatewayError(406, `this gateway sends only verifiable responses: request ${choices}`)
  }
  const reply = await (wantsRecord(request, route) ? recordReply(context, route) : contentReply(context, route))
  const { ETag: tag } = reply.headers
  if (reply.status >= 300 || typeof tag !== 'string' || !isKnownTag(request.headers, tag)) return reply
  const headers = Object.entries(reply.headers).filter(([name]) => VALIDATION_HEADERS.has(name))
  return { status: 304, headers: Object.fromEntries(headers) }
}

function wantsRecord({ format }: GatewayRequest, { isRecord }: Route): boolean {
  return isRecord === true || format === 'ipns-record'
}

function isVerifiable(request: GatewayRequest, route: Route): boolean {
  const { format } = request
  const { root, segments } = route
  if (root.namespace === 'ipns') return wantsRecord(request, route)
  return format === 'car' || (format === 'raw' && segments.length === 0)
}

async function recordReply(context: RequestContext, route: Route): Promise<Reply> {
  const { request, signal } = context
  const { root, segments } = route
  if (root.namespace !== 'ipns' || isDomain(root.name) || segments.length > 0) {
    throw new GatewayError(400, 'only IPNS keys have records: request /ipns/KEY without a further path')
  }
  const names = await admitName(context, route)
  const { record, ttl } = await names.get(root.name, { signal })
  if (record === undefined) throw new GatewayError(404, `${root.name} is a static name without a record`)
  const headers = { ...formatHeaders(request, 'ipns-record', root.name), 'Cache-Control': maxAge(ttl) }
  return bytesReply(request, `"${hash('sha256', record, 'base64url')}"`, record, headers)
}

async function contentReply(context: RequestContext, route: Route): Promise<Reply> {
  const { request } = context
  const content = await Content.admit(context, route)
  try {
    const entry = await content.open(route.segments)
    return content.describe(request, entry, await entryReply(request, content, entry))
  } catch (err) {
    // Only a site with its own origin can use `_redirects` rules.
    const hasRules = err instanceof NoLinkError && route.via !== 'path' && isWebFormat(request.format)
    const reply = hasRules ? await fallbackReply(request, content) : undefined
    if (reply === undefined) throw err
    return reply
  }
}

async function entryReply(request: GatewayRequest, content: Content, entry: Entry): Promise<Reply> {
  const { format } = request
  if (format === 'raw') return blockReply(request, entry, format)
  if (format === 'car') return carReply(request, content, entry)
  if (entry.remainder.length > 0) {
    throw new GatewayError(501, `the path ends at a value inside a block: request /ipfs/${entry.cid.toString()}`)
  }
  if (format === 'tar') return tarReply(request, content, entry)
  const isUnixfs = entry.cid.code === DAG_PB || entry.cid.code === RAW
  return isUnixfs && isWebFormat(format) ? unixfsReply(request, content, entry) : codecReply(request, content, entry)
}
