import { redactUrl } from '@ipfs-cluster/api'
import { authority, endpointOf, multiaddrOf } from '../endpoint.ts'
import type { Endpoint } from '../endpoint.ts'
import { ApiError, TransportError } from '../errors.ts'
import { requestFailedBy } from './failure.ts'
import type { Transport, TransportRequest, TransportResponse } from './interface.ts'

/** Maximum number of redirects that one request follows, as in the Go release. */
const MAX_REDIRECTS = 10

/** Headers that must not be sent to another server. */
const CREDENTIALS: ReadonlySet<string> = new Set(['authorization', 'cookie'])

/** The server that sent a redirect, and a way to connect to other servers. */
interface Server {
  readonly transport: Transport
  readonly endpoint: Endpoint
  readonly open: (endpoint: Endpoint) => Transport
  readonly isRedirect: (response: TransportResponse) => boolean
}

/** An invalid redirect, or one too many. */
class RedirectError extends TransportError {
  constructor(message: string) {
    super('ERR_BAD_RESPONSE', message)
  }
}

/** Follows the redirect in a response, and any further redirects. */
export async function follow(
  request: TransportRequest,
  first: TransportResponse,
  server: Server
): Promise<TransportResponse> {
  try {
    return await followAll(request, first, server)
  } catch (error) {
    throw error instanceof RedirectError ? requestFailedBy(error, server.transport.origin, request) : error
  }
}

async function followAll(
  request: TransportRequest,
  first: TransportResponse,
  { transport, endpoint, open, isRedirect }: Server
): Promise<TransportResponse> {
  const { origin } = new URL(`${endpoint.scheme}://${authority(endpoint)}`)
  let url = new URL(origin + request.path)
  let current = request
  let response = first
  for (let redirects = 0; ; redirects++) {
    const target = isRedirect(response) ? targetOf(response, url) : undefined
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
  throw new RedirectError(`redirected to ${JSON.stringify(redactUrl(location))}, which is not an HTTP URL`)
}

function mayCarryCredentials(from: URL, to: URL): boolean {
  return from.hostname === to.hostname && !(from.protocol === 'https:' && to.protocol === 'http:')
}

function withoutCredentials(headers: TransportRequest['headers']): TransportRequest['headers'] {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !CREDENTIALS.has(name)))
}

/** The error of a redirected upload. */
function moved(target: URL, status: number): ApiError {
  const message = `the upload was redirected to ${target.origin}${target.pathname}, but uploads do not follow redirects`
  return new ApiError(status, message, {
    advice: `Use the new address of the API: ${multiaddrOf(endpointOf(target))}`
  })
}
