import type { Endpoint } from '../endpoint.ts'
import type { Transport, TransportResponse } from './interface.ts'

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
    connectsFirst: transport.connectsFirst,
    request: async (request) => {
      const response = await transport.request(request)
      if (!isRedirect(response)) return response
      const { follow } = await import('./follow-redirect.ts')
      return follow(request, response, { transport, endpoint, open, isRedirect })
    },
    close: () => transport.close()
  }
}

function isRedirect({ status }: TransportResponse): boolean {
  return [301, 302, 303, 307, 308].includes(status)
}
