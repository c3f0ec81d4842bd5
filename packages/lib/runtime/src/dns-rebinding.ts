import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'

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
  { headers }: Pick<IncomingMessage, 'headers'>,
  section: string,
  allowedHosts: readonly string[] = []
): string | undefined {
  if (!isBrowser(headers)) return undefined
  const name = hostName(headers.host ?? '')
  if (/^(.+\.)?localhost$/.test(name) || isIP(name.replace(/^\[|\]$/g, '')) !== 0) return undefined
  if (allowedHosts.some((host) => host === '*' || hostName(host) === name)) return undefined
  return `refused a browser request for the host ${name}: add the name to ${section}.allowed_hosts to allow it`
}

function isBrowser({ origin, 'sec-fetch-site': site, 'user-agent': agent = '' }: IncomingMessage['headers']): boolean {
  // PowerShell's HTTP client also calls itself Mozilla.
  return origin !== undefined || site !== undefined || (agent.startsWith('Mozilla') && !agent.includes('PowerShell/'))
}

function hostName(host: string): string {
  return host.replace(/\.?(:\d*)?$/, '').toLowerCase()
}
