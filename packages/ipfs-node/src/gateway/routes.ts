import { isIP } from 'node:net'
import { splitIpfsPath } from '@ipfs-cluster/api'
import { withDeadline } from '@ipfs-cluster/runtime'
import { NameError } from '../names/errors.ts'
import { isBase58Name, isDomain } from '../names/ipns.ts'
import type { ConfiguredHost, RequestContext, Route } from './context.ts'
import { GatewayError } from './errors.ts'
import { assertKnownFormat } from './formats.ts'
import type { ContentRoot } from './interface.ts'
import { HTML_HEADERS, WELCOME } from './pages.ts'
import { routingReply } from './providers.ts'
import { redirect } from './reply.ts'
import type { Reply } from './reply.ts'
import { schemeOf } from './request.ts'
import type { GatewayRequest, Host } from './request.ts'
import { labelOf, parseRoot, parseSubdomain } from './subdomains.ts'
import type { Subdomain } from './subdomains.ts'

/** Milliseconds to wait for the DNSLink of a `Host`. Without DNS, the path gateway must remain usable. */
const HOST_LOOKUP_TIMEOUT = 5000

/**
 * Finds the configured host of a request. `X-Forwarded-Host` can be forged, so it only selects among configured hosts,
 * and never overrides one.
 */
export async function findHost(context: RequestContext): Promise<ConfiguredHost | undefined> {
  const { host, forwardedHost } = context.request
  return (await matchHost(context, host)) ?? (forwardedHost && matchHost(context, forwardedHost))
}

async function matchHost({ init, signal }: RequestContext, host: Host): Promise<ConfiguredHost | undefined> {
  const path = await init.site?.(host.name, { signal })
  if (path !== undefined) return { kind: 'site', host, path }
  const { subdomainHosts = [] } = init
  if (subdomainHosts.includes(host.name)) return { kind: 'gateway', host }
  const subdomain = parseSubdomain(host.name, subdomainHosts)
  return subdomain && { kind: 'subdomain', host, subdomain }
}

/**
 * Finds the content for the host and path of a request.
 *
 * @returns a reply for redirects, routing and the welcome page
 */
export async function findRoute(
  context: RequestContext,
  configured: ConfiguredHost | undefined
): Promise<Route | Reply> {
  if (configured === undefined) return (await routeDnslink(context)) ?? routePath(context)
  const { request } = context
  const { name, port } = configured.host
  if (configured.kind === 'gateway') return routePath(context, name + port)
  if (configured.kind === 'subdomain')
    return routeSubdomain(request, configured.subdomain, configured.subdomain.gateway + port)
  const prefix = splitIpfsPath(configured.path)
  const root = parseRoot(prefix[0] === 'ipns' ? 'ipns' : 'ipfs', prefix[1] ?? '')
  return { via: 'site', root, prefix, segments: request.segments, authority: name + port }
}

function routeSubdomain(request: GatewayRequest, { namespace, label }: Subdomain, authority: string): Route | Reply {
  const root = parseRoot(namespace, label)
  // The redirect gives each root a single origin, whatever its encoding.
  if (!isDomain(label) && labelOf(root) !== label) return toSubdomain(request, root, authority, request.pathname)
  const prefix = [namespace, root.namespace === 'ipns' ? root.name : label]
  return { via: 'subdomain', root, prefix, segments: request.segments, authority }
}

async function routeDnslink({ init, node: { names }, request, signal }: RequestContext): Promise<Route | undefined> {
  const { headers, format, segments } = request
  const { name, port } = request.host
  if (names === undefined || init.dnslink === false || init.trustlessOnly === true) return undefined
  if (!isDomain(name) || isIP(name) !== 0) return undefined
  const root = { namespace: 'ipns', name } as const
  try {
    await init.admit?.({ headers, root, segments, format, via: 'dnslink' }, { signal })
    await withDeadline(HOST_LOOKUP_TIMEOUT, signal, (limited) => names.get(name, { signal: limited }))
  } catch (err) {
    signal.throwIfAborted()
    // If a busy resolver counted as no DNSLink, a burst of requests could open the origin of a site to any content.
    if (err instanceof NameError && err.reason === 'busy') throw err
    return undefined
  }
  return { via: 'dnslink', root, prefix: ['ipns', name], segments, authority: name + port }
}

/** @param subdomainGateway - host and port, if the request is for such a gateway */
async function routePath(context: RequestContext, subdomainGateway?: string): Promise<Route | Reply> {
  const { request } = context
  const [namespace, text = '', ...segments] = request.segments
  if (namespace === 'routing' && text === 'v1') return routeRecord(segments) ?? routingReply(context)
  if (namespace === undefined && request.wantsHtml) return { status: 200, headers: HTML_HEADERS, body: WELCOME }
  if (namespace !== 'ipfs' && namespace !== 'ipns') throw new GatewayError(404, '404 page not found')
  const uri = request.query.get('uri')
  if (text === '' && uri !== null) return fromUri(uri)
  const root = parseRoot(namespace, text)
  const rest = request.pathname.replace(/%2f/gi, '/').replace(/^\/+[^/]+\/+[^/]+/, '')
  if (subdomainGateway !== undefined) return toSubdomain(request, root, subdomainGateway, rest || '/')
  if (root.namespace === 'ipns' && isBase58Name(text) && request.format !== 'ipns-record') {
    return redirect(302, `/ipns/${root.name}${rest}${request.search}`)
  }
  if (request.headers['service-worker'] === 'script' && segments.length === 0) {
    throw new GatewayError(400, 'a service worker at this path would control all content: put it in a directory')
  }
  // Only path requests reject an unknown `format`, because a site with its own origin may use the parameter for other
  // purposes.
  assertKnownFormat(request.query.get('format'))
  return { via: 'path', root, prefix: [namespace, text], segments, authority: '' }
}

/** Routes `/routing/v1/ipns/NAME`. @param segments - the path segments after `/routing/v1` */
function routeRecord([kind, name, ...segments]: readonly string[]): Route | undefined {
  if (kind !== 'ipns' || name === undefined) return undefined
  return { via: 'path', root: parseRoot('ipns', name), prefix: ['ipns', name], segments, authority: '', isRecord: true }
}

function toSubdomain(request: GatewayRequest, root: ContentRoot, authority: string, path: string): Reply {
  return redirect(301, `${schemeOf(request)}://${labelOf(root)}.${root.namespace}.${authority}${path}${request.search}`)
}

/** Redirects `/ipfs/?uri=ipfs://CID`, which browsers request for a registered protocol handler. */
function fromUri(text: string): Reply {
  const uri = URL.parse(text)
  const namespace = uri?.protocol.slice(0, -1)
  if (uri === null || (namespace !== 'ipfs' && namespace !== 'ipns')) {
    throw new GatewayError(400, 'invalid uri parameter: it must start with ipfs:// or ipns://')
  }
  parseRoot(namespace, uri.host)
  return redirect(301, `/${namespace}/${uri.host}${uri.pathname}${uri.search}${uri.hash}`)
}
