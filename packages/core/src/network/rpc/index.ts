/**
 * @packageDocumentation
 *
 * The methods that cluster peers call on each other: names, types and policies of the Go release, for the client and
 * server of `@ipfs-cluster/gorpc`.
 *
 * @example
 * const server = rpcServer()({ logger, network, services: [serve(SERVICES.Cluster, { ID: () => cluster.id(), ... })] })
 * const info = await rpcClient()({ peerId, network }).call(peer, SERVICES.PinTracker.Status, cid, { signal })
 */
export { SERVICES } from './services.ts'
