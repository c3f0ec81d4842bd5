/**
 * @packageDocumentation
 *
 * Calls between libp2p peers, compatible with go-libp2p-gorpc: one stream per call, msgpack encoding, and a policy for
 * each method that defines who may call it. A method is declared once, for client and server.
 *
 * @example
 * const Clock = defineService('Clock', { Now: unary(empty, text, 'open') })
 *
 * const services = [serve(Clock, { Now: () => new Date().toISOString() })]
 * const server = rpcServer()({ logger, network, services, isTrusted: () => true })
 * await server.start()
 *
 * const client = rpcClient()({ peerId, network })
 * const now = await client.call(peer, Clock.Now, {}, { signal })
 */
import type { RpcClientComponents } from './client.ts'
import { StreamRpcClient } from './client.ts'
import type { RpcClientInit, RpcServerInit } from './defaults.ts'
import type { RpcClient, RpcNetwork } from './interface.ts'
import type { PersistentNetworkComponents } from './persistent/network.ts'
import { PersistentNetwork } from './persistent/network.ts'
import type { RpcServerComponents } from './server.ts'
import { RpcServer } from './server.ts'

export type { ByteStream } from '@ipfs-cluster/p2p'
export type { RpcClientComponents } from './client.ts'
export type { RpcClientInit, RpcServerInit } from './defaults.ts'
export { EXTENSION_PROTOCOL, RPC_PROTOCOL } from './defaults.ts'
export type { RpcContext, RpcHandlers, ServedService, StreamingHandler, UnaryHandler } from './handlers.ts'
export { serve } from './handlers.ts'
export type { RpcClient, RpcNetwork } from './interface.ts'
export { isRefusal } from './refusal.ts'
export { PERSISTENT_PREFIX } from './persistent/defaults.ts'
export type { PersistentNetworkComponents } from './persistent/network.ts'
export type { RpcServerComponents } from './server.ts'
export { RpcServer } from './server.ts'
export type * from './service.ts'
export { defineService, streaming, unary } from './service.ts'
export { ValueReader } from './value-reader.ts'
export type { RawValue } from './value-reader.ts'

/** Creates the server for calls of other peers. */
export function rpcServer(init: RpcServerInit = {}): (components: RpcServerComponents) => RpcServer {
  return (components) => new RpcServer(components, init)
}

/**
 * A network whose streams are kept open from one call to the next, with peers that support it. Pass it to client and
 * server in place of the network that it wraps.
 */
export function persistentNetwork(components: PersistentNetworkComponents): RpcNetwork {
  return new PersistentNetwork(components)
}

/** Creates a client for calls to other peers. */
export function rpcClient(init: RpcClientInit = {}): (components: RpcClientComponents) => RpcClient {
  return (components) => new StreamRpcClient(components, init)
}
