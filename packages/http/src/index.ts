/**
 * @packageDocumentation
 *
 * The HTTP APIs of a peer, over a `Cluster` object of `@ipfs-cluster/core`: the REST API, the IPFS Pinning Service API
 * and the IPFS proxy. Each is a table of routes on the same server.
 *
 * @example
 * const api = restApi({ httpListenMultiaddress: ['/ip4/127.0.0.1/tcp/9094'] })({ cluster, logger })
 * await api.start()
 */
export { ConsoleLogins } from './auth/console-logins.ts'
export type { HttpApi, HttpApiInit, HttpServerComponents, Libp2pHost } from './server/interface.ts'
export type { BodyDoc, Method, Parameter, ParameterType, ResponseDoc, Route, RouteDoc } from './routing/route.ts'
export { ipfsProxy, ipfsProxyRoutes } from './proxy/index.ts'
export type { IpfsProxyComponents, IpfsProxyInit } from './proxy/index.ts'
export { pinsvcApi, pinsvcRoutes } from './pinsvc/index.ts'
export type { PinsvcApiComponents } from './pinsvc/index.ts'
export { EventFeed, restApi, restRoutes } from './rest/index.ts'
export type { EventFeedInit, RestApiComponents, RestApiInit, SubscribeOptions } from './rest/index.ts'
export type { DescribedRoute } from './rest/openapi/document.ts'
export { restOpenApi } from './rest/routes/openapi.ts'
