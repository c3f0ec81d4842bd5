import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'

type Request = Pick<IncomingMessage, 'method' | 'headers'>

/**
 * Protects a listener without authentication from DNS rebinding, in which a web page points its own host name at the
 * listener. Browsers may only use `localhost`, an IP address or an allowed name; other clients may use any name. The
 * address of the listener does not matter: a port that a container publishes on loopback arrives at another address.
 *
 * @param section - section of `service.json` with the setting `allowed_hosts`
 * @param allowedHosts - host names without a port; `*` allows all
 * @returns the reason to refuse the request, with the fix; undefined if it may pass
 */
export function checkBrowserHost(
  request: Request,
  section: string,
  allowedHosts: readonly string[] = []
): string | undefined {
  if (!isBrowser(request.headers) && !isDisguisedPage(request)) return undefined
  const name = hostName(request.headers.host ?? '')
  if (isAllowedHost(name, allowedHosts)) return undefined
  return `refused a browser request for the host ${name}: add the name to ${section}.allowed_hosts to allow it`
}

/**
 * True for a host that DNS rebinding cannot produce: `localhost`, an IP address or an allowed name.
 *
 * @param name - in lower case, without port and final dot
 * @param allowedHosts - see {@link checkBrowserHost}
 */
export function isAllowedHost(name: string, allowedHosts: readonly string[]): boolean {
  if (/^(.+\.)?localhost$/.test(name) || isIP(name.replace(/^\[|\]$/g, '')) !== 0) return true
  return allowedHosts.some((host) => host === '*' || hostName(host) === name)
}

/**
 * True if a browser sent the request for a page of another origin. Without `Sec-Fetch-Site`, which browsers send only to
 * HTTPS and local hosts, it compares `Origin` with `Host`.
 */
export function isCrossOrigin({ headers }: Pick<IncomingMessage, 'headers'>): boolean {
  const site = headers['sec-fetch-site']
  if (site !== undefined) return site !== 'same-origin' && site !== 'none'
  const { origin, host = '' } = headers
  if (origin === undefined) return false
  if (!URL.canParse(origin)) return true
  // A proxy in front may have terminated TLS, so the scheme only determines the default port.
  const { protocol, host: originHost } = new URL(origin)
  const requested = `${protocol}//${host}`
  return !URL.canParse(requested) || new URL(requested).host !== originHost
}

/**
 * Detects a page that hides its browser headers. In Firefox, a page can replace `User-Agent` and omit `Referer`, and a
 * GET for its own host name, as in DNS rebinding, includes no `Origin`. A page cannot remove `Accept-Language`. Node's
 * `fetch` sends that header too, but together with `Sec-Fetch-Mode`.
 */
export function isDisguisedPage({ method, headers }: Request): boolean {
  return (
    (method === 'GET' || method === 'HEAD') &&
    headers['accept-language'] !== undefined &&
    headers['sec-fetch-mode'] === undefined
  )
}

function isBrowser({ origin, 'sec-fetch-site': site, 'user-agent': agent = '' }: IncomingMessage['headers']): boolean {
  // The user agent of PowerShell's HTTP client also starts with Mozilla.
  return origin !== undefined || site !== undefined || (agent.startsWith('Mozilla') && !agent.includes('PowerShell/'))
}

function hostName(host: string): string {
  return host.replace(/\.?(:\d*)?$/, '').toLowerCase()
}
