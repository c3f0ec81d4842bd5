import type { Socket } from 'node:net'
import { USER_AGENT } from '@ipfs-cluster/api'
import type { Endpoint } from '../../endpoint.ts'
import { authority, originOf, portOrDefault } from '../../endpoint.ts'
import { TransportError } from '../../errors.ts'
import type { TransportRequest } from '../interface.ts'
import { Exchange } from './exchange.ts'

/** An HTTP proxy. */
export interface ProxyServer {
  /** Address of the proxy, which must not use TLS. */
  readonly endpoint: Endpoint
  /** Value of the `Proxy-Authorization` header. */
  readonly authorization?: string
}

/** Converts a plain HTTP request for a proxy, which expects the whole URL in the request line. */
export function viaProxy(request: TransportRequest, endpoint: Endpoint, proxy: ProxyServer): TransportRequest {
  return {
    ...request,
    path: originOf(endpoint) + request.path,
    headers: { ...request.headers, ...credentials(proxy) }
  }
}

/**
 * Opens a tunnel to the server with CONNECT, for TLS.
 *
 * @param connection - connection to the proxy
 * @throws TransportError if the proxy refuses
 */
export async function openTunnel(
  connection: Socket,
  endpoint: Endpoint,
  proxy: ProxyServer,
  signal: AbortSignal | undefined
): Promise<void> {
  const target = authority({ ...endpoint, port: portOrDefault(endpoint) })
  const headers = { host: target, 'user-agent': USER_AGENT, connection: 'keep-alive', ...credentials(proxy) }
  const exchange = new Exchange(connection, signal)
  // In TLS the client sends first, so no bytes follow the head of the response.
  const { statusCode: status } = await exchange.send({ method: 'CONNECT', path: target, headers })
  exchange.ignoreSignal()
  if (status !== 200) {
    throw new TransportError('ERR_UNREACHABLE', `the proxy ${authority(proxy.endpoint)} responded with ${status}`)
  }
}

function credentials({ authorization }: ProxyServer): Record<string, string> {
  return authorization === undefined ? {} : { 'proxy-authorization': authorization }
}
