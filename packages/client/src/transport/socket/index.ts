/**
 * @packageDocumentation
 *
 * A transport for short-lived programs, based on `node:http`. It runs on both Node and Bun, unlike undici, and supports
 * trailers, unlike `fetch`. Reads reuse idle connections, and each change gets a new one.
 *
 * @example
 * const transport = socketTransport({ endpoint: parseEndpoint('/ip4/127.0.0.1/tcp/9094') })
 */
import type { Endpoint } from '../../endpoint.ts'
import type { Transport } from '../interface.ts'
import { followRedirects } from '../redirect.ts'
import { withStallTimeout } from '../stall.ts'
import { IdlePool } from './idle-pool.ts'
import { SocketTransport } from './transport.ts'
import type { SocketTransportInit } from './transport.ts'

export type { TlsTrust } from './connect.ts'
export type { ProxyServer } from './proxy.ts'
export type { SocketTransportInit } from './transport.ts'

export function socketTransport(init: SocketTransportInit): Transport {
  const open = (endpoint: Endpoint, pool?: IdlePool): Transport => {
    const transport = new SocketTransport({ ...init, endpoint }, pool)
    return init.isPeer === false ? transport : withStallTimeout(transport)
  }
  // The transport to the target of a redirect serves one request, so it has no pool.
  return followRedirects(open(init.endpoint, new IdlePool()), init.endpoint, open)
}
