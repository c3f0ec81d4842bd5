/**
 * @packageDocumentation
 *
 * A transport for short-lived programs: `node:http` with one connection per request. It runs on both Node and Bun, unlike
 * undici, and supports trailers, unlike `fetch`.
 *
 * @example
 * const transport = socketTransport({ endpoint: parseEndpoint('/ip4/127.0.0.1/tcp/9094') })
 */
import type { Endpoint } from '../../endpoint.ts'
import type { Transport } from '../interface.ts'
import { followRedirects } from '../redirect.ts'
import { withStallTimeout } from '../stall.ts'
import { SocketTransport } from './transport.ts'
import type { SocketTransportInit } from './transport.ts'

export type { TlsTrust } from './connect.ts'
export type { ProxyServer } from './proxy.ts'
export type { SocketTransportInit } from './transport.ts'

export function socketTransport(init: SocketTransportInit): Transport {
  const open = (endpoint: Endpoint): Transport => {
    const transport = new SocketTransport({ ...init, endpoint })
    return init.isPeer === false ? transport : withStallTimeout(transport)
  }
  return followRedirects(open(init.endpoint), init.endpoint, open)
}
