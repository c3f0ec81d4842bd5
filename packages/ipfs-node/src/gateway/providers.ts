/**
 * Answers `GET /routing/v1/providers/CID` of the [Delegated Routing
 * API](https://specs.ipfs.tech/routing/http-routing-v1/). The only provider is the gateway itself, so a response
 * contains nothing that a request for the content would not reveal.
 */
import { isIP } from 'node:net'
import { parsePath } from '@ipfs-cluster/dag/read'
import { multiaddr } from '@multiformats/multiaddr'
import type { RequestContext } from './context.ts'
import { GatewayError } from './errors.ts'
import type { Provider } from './interface.ts'
import type { Reply } from './reply.ts'
import { schemeOf } from './request.ts'
import type { GatewayRequest } from './request.ts'

const PROTOCOL = 'transport-ipfs-gateway-http'
const NDJSON = 'application/x-ndjson'

interface PeerRecord {
  Schema: 'peer'
  ID: string
  Addrs: string[]
  Protocols: string[]
}

/** Replies to a request below `/routing/v1`. */
export async function routingReply({ node, init, request }: RequestContext): Promise<Reply> {
  const [, , kind, text, ...rest] = request.segments
  if (kind !== 'providers' || text === undefined || rest.length > 0) {
    throw new GatewayError(501, 'this gateway answers only /routing/v1/providers/CID and /routing/v1/ipns/NAME')
  }
  const cid = parsePath(`/ipfs/${text}`).root
  const provider = node.denylist.denies(cid) ? undefined : await init.providerOf?.(cid)
  const records = provider === undefined ? [] : recordsOf(provider, request)
  const isStream = request.headers.accept?.includes(NDJSON) === true
  return {
    status: 200,
    headers: {
      'Content-Type': isStream ? NDJSON : 'application/json',
      'Cache-Control': records.length === 0 ? 'no-store' : 'public, max-age=60'
    },
    body: isStream
      ? records.map((each) => `${JSON.stringify(each)}\n`).join('')
      : JSON.stringify({ Providers: records })
  }
}

function recordsOf({ id, addresses }: Provider, request: GatewayRequest): PeerRecord[] {
  const announced = addresses.filter((address) => protocolsOf(address).includes('http'))
  const filter = (name: string): string[] => request.query.get(name)?.toLowerCase().split(',').filter(Boolean) ?? []
  const candidates = announced.length > 0 ? announced : requestedAddress(request)
  const matching = candidates.filter((address) => passes(filter('filter-addrs'), protocolsOf(address)))
  if (matching.length === 0 || !passes(filter('filter-protocols'), [PROTOCOL])) return []
  return [{ Schema: 'peer', ID: id, Addrs: matching, Protocols: [PROTOCOL] }]
}

/** The address at which the client has reached the gateway; none without a `Host` header. */
function requestedAddress(request: GatewayRequest): string[] {
  const name = request.host.name.replace(/^\[|\]$/g, '')
  if (!/^[\w.:-]+$/.test(name)) return []
  const isSecure = schemeOf(request) === 'https'
  const port = Number(request.host.port.slice(1)) || (isSecure ? 443 : 80)
  return [`/${isIP(name) === 0 ? 'dns' : `ip${isIP(name)}`}/${name}/tcp/${port}${isSecure ? '/tls' : ''}/http`]
}

/**
 * Lists the protocols of a multiaddr, or none if it is malformed. `/https` is another spelling of `/tls/http`, and
 * clients filter by either, so both are listed.
 */
function protocolsOf(address: string): string[] {
  try {
    const names = multiaddr(address)
      .getComponents()
      .map(({ name }) => name)
    const isHttps = names.includes('https') || (names.includes('tls') && names.includes('http'))
    return isHttps ? [...names, 'https', 'tls', 'http'] : names
  } catch {
    return []
  }
}

/** True if the names include one of the filter's plain terms, and none of the terms negated with `!` (IPIP-484). */
function passes(terms: readonly string[], names: readonly string[]): boolean {
  const wanted = terms.filter((term) => !term.startsWith('!'))
  if (names.length === 0 || names.some((name) => terms.includes(`!${name}`))) return false
  return wanted.length === 0 || names.some((name) => wanted.includes(name))
}
