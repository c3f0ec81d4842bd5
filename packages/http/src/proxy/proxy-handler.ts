import type { IncomingMessage } from 'node:http'
import type { Multiaddr } from '@ipfs-cluster/api'
import { answerContent } from '@ipfs-cluster/ipfs-node/content'
import { messageOf } from '@ipfs-cluster/utils'
import type { ComponentLogger, Logger } from '@ipfs-cluster/utils'
import type { Exchange, RoutedExchange } from '../common/exchange.ts'
import type { HttpRequest } from '../common/request.ts'
import { failure, levelOf } from '../common/failure.ts'
import { missingHost } from '../common/host-header.ts'
import type { RequestHandler } from '../common/http-server.ts'
import type { Reply } from '../common/reply.ts'
import type { Method, Route } from '../common/route.ts'
import { Router } from '../common/router.ts'
import { linger, writeReply } from '../common/write-reply.ts'
import type { ReplyDefaults } from '../common/write-reply.ts'
import {
  DEFAULT_EXTRACT_HEADERS_PATH,
  DEFAULT_EXTRACT_HEADERS_TTL,
  DEFAULT_NODE_MULTIADDRESS,
  SERVER
} from './defaults.ts'
import { BAD_GATEWAY, FORBIDDEN, proxyErrorBody } from './failure.ts'
import { isCrossOrigin } from './guard.ts'
import { incompleteContent } from './incomplete-content.ts'
import type { BlocksOf } from './incomplete-content.ts'
import type { IpfsProxyInit } from './interface.ts'
import { NodeHeaders } from './node-headers.ts'
import { ProxiedNode } from './proxied-node.ts'
import type { ProxiedCluster, ProxyContext } from './route.ts'
import { ipfsProxyRoutes } from './routes.ts'
import { isPlainPut } from './routes/puts.ts'

/** Methods for which the Go release handles a command itself. */
const METHODS: readonly Method[] = ['POST', 'PUT', 'GET']

/** Sends commands about pins to the cluster and all others to the IPFS node. */
export class ProxyHandler implements RequestHandler<ProxyContext> {
  readonly name = 'ipfsproxy'
  readonly trailingSlash = 'keep'
  readonly router = new Router(ipfsProxyRoutes.flatMap((route) => METHODS.map((method) => ({ ...route, method }))))
  readonly #logger: Logger
  readonly #nodeAddress: Multiaddr
  readonly #node: ProxiedNode
  readonly #headers: NodeHeaders
  readonly #context: ProxyContext

  /** @throws ClusterError `ERR_BAD_MULTIADDR` for the address of the node */
  constructor(init: IpfsProxyInit, cluster: ProxiedCluster, logger: ComponentLogger) {
    this.#logger = logger.forComponent(this.name)
    this.#nodeAddress = init.nodeMultiaddress ?? DEFAULT_NODE_MULTIADDRESS
    this.#node = new ProxiedNode(this.#nodeAddress, init.nodeHttps ?? false)
    this.#headers = new NodeHeaders(this.#node, {
      extra: init.extractHeadersExtra ?? [],
      path: init.extractHeadersPath ?? DEFAULT_EXTRACT_HEADERS_PATH,
      ttl: init.extractHeadersTtl ?? DEFAULT_EXTRACT_HEADERS_TTL
    })
    this.#context = { cluster, node: this.#node, logger: this.#logger }
  }

  listenMessage(address: Multiaddr): string {
    return `IPFS Proxy: ${address} -> ${this.#nodeAddress}`
  }

  async handle(exchange: RoutedExchange<ProxyContext>): Promise<number> {
    const size = await this.#serve(exchange)
    await discardBody(exchange.request.raw)
    return size
  }

  async onStop(): Promise<void> {
    await this.#node.close()
  }

  async #serve(exchange: RoutedExchange<ProxyContext>): Promise<number> {
    const { request, target, redirect, route } = exchange
    const refusal = missingHost(request.raw) ?? redirect
    if (refusal !== undefined) return writeReply(this.#defaults(), exchange, refusal)
    // Without its argument in the path, `pin/ls/` is a path of the node.
    if (route === undefined || request.params['arg'] === '' || isPlainPut(route, request.query)) {
      const blocksOf = await this.#incompleteContent(request, target)
      return blocksOf === undefined ? this.#relay(exchange, target) : this.#readContent(exchange, blocksOf)
    }
    const forbidden = await this.#checkOrigin(request.raw)
    if (forbidden !== undefined) return writeReply(this.#defaults(), exchange, forbidden)
    const headers = await this.#headers.for(request.raw)
    return writeReply(this.#defaults(headers), exchange, await this.#callRoute(route, request))
  }

  /** The node checks the origin of its own requests; those that the cluster serves never get there. */
  async #checkOrigin(request: IncomingMessage): Promise<Reply | undefined> {
    if (!(await isCrossOrigin(request, this.#headers))) return undefined
    this.#logger.warn(`refused a request for ${request.url} from a page of ${request.headers.origin ?? 'no origin'}`)
    return FORBIDDEN
  }

  async #relay(exchange: Exchange, target: string): Promise<number> {
    const { request, response } = exchange
    const { raw, signal } = request
    try {
      return await this.#node.relay(raw, target, { response, signal })
    } catch (err) {
      if (signal.aborted) return 0
      this.#logger.error(`the IPFS node did not answer ${raw.method} ${target}: ${this.#node.reasonOf(err)}`)
      if (!response.headersSent) return writeReply(this.#defaults(), exchange, BAD_GATEWAY)
      // The client must not take a part of the response for the whole.
      response.destroy()
      return 0
    }
  }

  async #incompleteContent({ raw, signal }: HttpRequest, target: string): Promise<BlocksOf | undefined> {
    if (raw.method !== 'POST') return undefined
    try {
      return await incompleteContent(this.#context.cluster, target, { signal })
    } catch (err) {
      // The node may have the content, or respond with an error of its own.
      this.#logger.debug(`relaying ${target} to the IPFS node: ${messageOf(err)}`)
      return undefined
    }
  }

  async #readContent(exchange: Exchange, blocksOf: BlocksOf): Promise<number> {
    const { request, response } = exchange
    const { raw, signal } = request
    const forbidden = await this.#checkOrigin(raw)
    if (forbidden !== undefined) return writeReply(this.#defaults(), exchange, forbidden)
    const headers = ['Server', SERVER, ...(await this.#headers.for(raw))]
    for (let i = 0; i < headers.length; i += 2) response.appendHeader(headers[i] ?? '', headers[i + 1] ?? '')
    return answerContent(blocksOf, { request: raw, response, signal })
  }

  async #callRoute(route: Route<ProxyContext>, request: HttpRequest): Promise<Reply> {
    try {
      return await route.handle(this.#context, request)
    } catch (err) {
      if (!request.signal.aborted) this.#logger[levelOf(err)](`sending error response: ${messageOf(err)}`)
      return failure(proxyErrorBody, 500, messageOf(err))
    }
  }

  #defaults(headers: readonly string[] = []): ReplyDefaults {
    return {
      headers: ['Server', SERVER],
      errorBody: proxyErrorBody,
      corsHeaders: () => headers,
      onStreamError: (message) => this.#logger.error(`response cut short: ${message}`)
    }
  }
}

/** The rest of a body would block the next request of the connection, so it is read or the connection closed. */
async function discardBody(request: IncomingMessage): Promise<void> {
  if (request.complete || request.destroyed) return
  await linger(request)
  // destroySoon() first sends what is left of the response.
  if (!request.complete) request.socket.destroySoon()
}
