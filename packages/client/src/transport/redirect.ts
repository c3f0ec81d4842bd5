import { redactUrl } from '@ipfs-cluster/api'
import { authority, endpointOf, multiaddrOf } from '../endpoint.ts'
import type { Endpoint } from '../endpoint.ts'
import { ApiError, TransportError } from '../errors.ts'
import { requestFailedBy } from './failure.ts'
import type { Transport, TransportRequest, TransportResponse } from './interface.ts'

/** Most redirects that one request follows, as in the Go release. */
const MAX_REDIRECTS = 10

const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308])

/** Headers that must not be sent to another server. */
const CREDENTIALS: ReadonlySet<string> = new Set(['authorization', 'cookie'])

/**
 * Makes a transport follow redirects (RFC 9110, section 15.4). Only 303 changes the method to GET: proxies redirect
 * from HTTP to HTTPS with 301, and a POST that became a GET would seem to succeed without any effect. Credentials are
 * not sent to another host, nor from HTTPS to HTTP.
 *
 * A body can be sent only once: a redirected request with a body fails with an ApiError that names the new address.
 *
 * @param endpoint - endpoint of the transport
 * @param open - creates a transport to another server, which is never closed
 */
export function followRedirects(
  transport: Transport,
  endpoint: Endpoint,
  open: (endpoint: Endpoint) => Transport
): Transport {
  return {
    origin: transport.origin,
    request: async (request) => {
      const response = await transport.request(request)
      if (!REDIRECTS.has(response.status)) return response
      try {
        // A function of its own: Bun loads `URL`, which takes 0.1 ms, when a function that mentions it first runs.
        return await follow(request, response, { transport, endpoint, open })
      } catch (error) {
        throw error instanceof RedirectError ? requestFailedBy(error, transport.origin, request) : error
      }
    },
    close: () => transport.close()
  }
}

/** The parameters of {@link followRedirects}. */
interface Server {
  readonly transport: Transport
  readonly endpoint: Endpoint
  readonly open: (endpoint: Endpoint) => Transport
}

/** An invalid redirect, or one too many. */
class RedirectError extends TransportError {
  constructor(message: string) {
    super('ERR_BAD_RESPONSE', message)
  }
}

async function follow(
  request: TransportRequest,
  first: TransportResponse,
  { transport, endpoint, open }: Server
): Promise<TransportResponse> {
  const { origin } = new URL(`${endpoint.scheme}://${authority(endpoint)}`)
  let url = new URL(origin + request.path)
  let current = request
  let response = first
  for (let redirects = 0; ; redirects++) {
    const target = REDIRECTS.has(response.status) ? targetOf(response, url) : undefined
    if (target === undefined) return response
    for await (const _ of response.body) break
    if (request.body !== undefined) throw moved(target, response.status)
    if (redirects === MAX_REDIRECTS) throw new RedirectError(`stopped after ${MAX_REDIRECTS} redirects`)
    current = {
      ...current,
      method: response.status === 303 ? 'GET' : current.method,
      path: target.pathname + target.search,
      headers: mayCarryCredentials(url, target) ? current.headers : withoutCredentials(current.headers)
    }
    url = target
    response = await (url.origin === origin ? transport : open(endpointOf(url))).request(current)
  }
}

/** @returns undefined if the response has no `Location` */
function targetOf(response: TransportResponse, url: URL): URL | undefined {
  const location = response.header('location')
  if (location === undefined) return undefined
  const target = URL.canParse(location, url.href) ? new URL(location, url) : undefined
  if (target?.protocol === 'http:' || target?.protocol === 'https:') return target
  throw new RedirectError(`redirected to ${JSON.stringify(redactUrl(location))}, which is no HTTP URL`)
}

function mayCarryCredentials(from: URL, to: URL): boolean {
  return from.hostname === to.hostname && !(from.protocol === 'https:' && to.protocol === 'http:')
}

function withoutCredentials(headers: TransportRequest['headers']): TransportRequest['headers'] {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !CREDENTIALS.has(name)))
}

/** The error of a redirected upload. */
function moved(target: URL, status: number): ApiError {
  const message = `the upload was redirected to ${target.origin}${target.pathname}, and not sent there`
  return new ApiError(status, message, {
    advice: `Give the new address of the API: ${multiaddrOf(endpointOf(target))}`
  })
}
