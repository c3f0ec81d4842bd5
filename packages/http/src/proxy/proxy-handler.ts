import type { IncomingMessage } from 'node:http'
import { ClusterError, quote } from '@ipfs-cluster/api'
import type { Multiaddr } from '@ipfs-cluster/api'
import type { ContentSource } from '@ipfs-cluster/core/ipfs'
import { refusalOf } from '@ipfs-cluster/core/internal-do-not-import/peer'
import type { Caller } from '@ipfs-cluster/core'
import { parsePath } from '@ipfs-cluster/dag/read'
import { answerContent } from '@ipfs-cluster/ipfs-node/content'
import { checkBrowserHost, continueAs, limitedLogger, messageOf } from '@ipfs-cluster/runtime'
import type { ComponentLogger, Logger } from '@ipfs-cluster/runtime'
import { redactingLogger } from '../auth/redacting-logger.ts'
import { Auth } from '../auth/auth.ts'
import { callerContexts } from '../auth/caller-contexts.ts'
import type { CallerContexts } from '../auth/caller-contexts.ts'
import { blockReader } from '../routing/block-reader.ts'
import { redactTarget } from '../server/access-log.ts'
import type { Exchange, RoutedExchange } from '../routing/exchange.ts'
import type { HttpRequest } from '../routing/request.ts'
import { describeFor, failure, levelOf, refused, statusOf, streamStatusOf } from '../reply/failure.ts'
import { missingHost } from '../server/host-header.ts'
import type { RequestHandler } from '../server/http-server.ts'
import type { Reply } from '../reply/reply.ts'
import type { Method, Route } from '../routing/route.ts'
import { Router } from '../routing/router.ts'
import { linger } from '../reply/linger.ts'
import { writeReply } from '../reply/write-reply.ts'
import type { ReplyDefaults } from '../reply/write-reply.ts'
import {
  DEFAULT_EXTRACT_HEADERS_PATH,
  DEFAULT_EXTRACT_HEADERS_TTL,
  DEFAULT_NODE_MULTIADDRESS,
  MAX_UNKNOWN_OPTIONS,
  SERVER
} from './defaults.ts'
import { BAD_GATEWAY, FORBIDDEN, proxyErrorBody } from './failure.ts'
import { isCrossOrigin } from './guard.ts'
import { incompleteContent } from './incomplete-content.ts'
import type { BlocksOf } from './incomplete-content.ts'
import type { IpfsProxyInit } from './interface.ts'
import { NodeAccess } from './node-access.ts'
import { NodeHeaders } from './node-headers.ts'
import { NODE_COMMAND, operationOf, VERSION_PATH } from './operations.ts'
import type { Operation } from './operations.ts'
import { checkOwnership } from './owned-content.ts'
import { ProxiedNode } from './proxied-node.ts'
import { ProxyCors } from './proxy-cors.ts'
import type { ProxiedCluster, ProxyContext } from './route.ts'
import { ipfsProxyRoutes } from './routes.ts'
import { storesWithoutPin } from './routes/puts.ts'

/** Methods for which the Go release handles a command itself. */
const METHODS: readonly Method[] = ['POST', 'PUT', 'GET']

/** Longest delay of a timer in Node, in milliseconds. */
const MAX_TIMER = 2 ** 31 - 1

const REFUSALS_PER_MINUTE = 2

const UNKNOWN_OUTCOME = { status: 502, error: 'the request ended before the IPFS node responded' }

/** Sends commands about pins to the cluster, and the other commands of administrators to the IPFS node. */
export class ProxyHandler implements RequestHandler<ProxyContext> {
  readonly name = 'ipfsproxy'
  readonly trailingSlash = 'keep'
  readonly router = new Router(ipfsProxyRoutes.flatMap((route) => METHODS.map((method) => ({ ...route, method }))))
  readonly #hasNodeSecret: boolean
  readonly #allowedHosts: readonly string[] | undefined
  readonly #logger: Logger
  readonly #refusalLog: Logger
  readonly #nodeAddress: Multiaddr
  readonly #node: ProxiedNode
  readonly #headers: NodeHeaders
  readonly #cors: ProxyCors
  readonly #auth: Auth
  readonly #nodeAccess: NodeAccess
  readonly #clusterOf: CallerContexts<ProxiedCluster>
  readonly #context: Omit<ProxyContext, 'cluster' | 'setDeadline'>
  readonly #unknownOptions = new Set<string>()

  /** @throws ClusterError `ERR_BAD_MULTIADDR` for the address of the node */
  constructor(init: IpfsProxyInit, cluster: ProxiedCluster, logger: ComponentLogger) {
    this.#logger = redactingLogger(logger.forComponent(this.name))
    this.#refusalLog = limitedLogger(this.#logger, REFUSALS_PER_MINUTE, () => performance.now())
    const { basicAuthCredentials: credentials = null, nodeAuthSecret = '' } = init
    this.#auth = new Auth({ api: this.name, credentials, cluster, log: this.#logger })
    this.#hasNodeSecret = nodeAuthSecret !== ''
    this.#allowedHosts = init.allowedHosts
    this.#nodeAddress = init.nodeMultiaddress ?? DEFAULT_NODE_MULTIADDRESS
    this.#cors = new ProxyCors(init)
    const authSecret = (): string | undefined => (this.#auth.isOpen ? undefined : nodeAuthSecret)
    this.#node = new ProxiedNode(this.#nodeAddress, init.nodeHttps ?? false, authSecret, this.#cors)
    this.#headers = new NodeHeaders(this.#node, {
      extra: init.extractHeadersExtra ?? [],
      path: init.extractHeadersPath ?? DEFAULT_EXTRACT_HEADERS_PATH,
      ttl: init.extractHeadersTtl ?? DEFAULT_EXTRACT_HEADERS_TTL
    })
    this.#nodeAccess = new NodeAccess(this.#node, this.#hasNodeSecret, this.#logger)
    this.#clusterOf = callerContexts((caller) => cluster.as(caller))
    this.#context = {
      node: this.#node,
      logger: this.#logger,
      waitForPins: init.waitForPins ?? false,
      onUnknownOption: this.#warnOfOption.bind(this)
    }
  }

  get openAdvice(): string | undefined {
    return this.#requiresAuth ? undefined : 'Set ipfsproxy.basic_auth_credentials'
  }

  get #requiresAuth(): boolean {
    return !this.#auth.isOpen || this.#hasNodeSecret
  }

  /**
   * The access rules of the node. Undefined if the proxy requires its own credentials, because its clients then hold
   * none for the node.
   */
  get #access(): NodeAccess | undefined {
    return this.#auth.isOpen ? this.#nodeAccess : undefined
  }

  listenMessage(address: Multiaddr): string {
    return `IPFS Proxy: ${address} -> ${this.#nodeAddress}`
  }

  async handle(exchange: RoutedExchange<ProxyContext>): Promise<number> {
    const { raw } = exchange.request
    const reply = missingHost(raw) ?? this.#checkHost(raw) ?? this.#cors.intercept(raw) ?? (await this.#preflight(raw))
    const size = await (reply === undefined ? this.#authorize(exchange) : this.#write(exchange, reply))
    await discardBody(raw)
    return size
  }

  async onStop(): Promise<void> {
    await this.#node.close()
  }

  #checkHost(request: IncomingMessage): Reply | undefined {
    const reason = this.#requiresAuth ? undefined : checkBrowserHost(request, this.name, this.#allowedHosts)
    return reason === undefined ? undefined : failure(proxyErrorBody, refused('ERR_FORBIDDEN', reason))
  }

  /**
   * Responds to a preflight, which carries no credentials. A proxy that requires credentials must not relay it, because
   * some paths of Kubo ignore the method.
   */
  async #preflight(request: IncomingMessage): Promise<Reply | undefined> {
    const isPreflight = request.method === 'OPTIONS' && 'access-control-request-method' in request.headers
    if (this.#auth.isOpen || !isPreflight) return undefined
    return { kind: 'empty', status: 204, bare: true, headers: await this.#headers.forPreflight(request) }
  }

  async #authorize(exchange: RoutedExchange<ProxyContext>): Promise<number> {
    const { request, response, redirect } = exchange
    const operation = operationOf(exchange)
    const auth = await this.#auth.check(request, operation)
    if ('status' in auth) return this.#write(exchange, failure(proxyErrorBody, auth))
    const nodeLogin = auth.user === undefined ? this.#access : undefined
    const refusal = redirect ?? (await nodeLogin?.throttle(request))
    if (refusal !== undefined) return this.#write(exchange, refusal)
    if (auth.user !== undefined) await continueAs(`user ${encodeURIComponent(auth.user)}`, request)
    this.#auth.watch(exchange, auth)
    try {
      await exchange.admit(auth, operation)
    } catch (err) {
      return this.#write(exchange, failure(proxyErrorBody, { ...describeFor({}, err), status: statusOf(err) }))
    }
    const size = await this.#serve(exchange, auth, operation)
    // Without a response, the status is only the default of node:http, so it is not recorded.
    if (response.headersSent) nodeLogin?.record(request, response.statusCode)
    return size
  }

  async #serve(exchange: RoutedExchange<ProxyContext>, caller: Caller, operation: Operation): Promise<number> {
    const { request, response, target, route } = exchange
    const cluster = this.#clusterOf(caller, request.raw)
    if (route !== undefined && !storesWithoutPin(route, request)) return this.#runCommand(exchange, cluster, route)
    if (refusalOf(caller, 'admin:write') !== undefined) {
      return operation.access === 'content:read'
        ? this.#readOwnContent(exchange, cluster, operation)
        : this.#relay(exchange, VERSION_PATH)
    }
    const blocksOf = await this.#incompleteContent(cluster, request, target)
    if (blocksOf !== undefined) return this.#readContent(exchange, blocksOf)
    const size = await this.#relay(exchange, target)
    if (operation === NODE_COMMAND && caller.user !== undefined) {
      const outcome = response.headersSent ? { status: response.statusCode } : UNKNOWN_OUTCOME
      cluster.audit({ operation: operation.name, target: pathOf(request), ...outcome })
    }
    return size
  }

  async #runCommand(exchange: Exchange, cluster: ProxiedCluster, route: Route<ProxyContext>): Promise<number> {
    const { request } = exchange
    const forbidden = await this.#checkAccess(request)
    if (forbidden !== undefined) return this.#write(exchange, forbidden)
    const headers = await this.#headers.for(request.raw)
    let deadline: NodeJS.Timeout | undefined
    const setDeadline = (milliseconds: number): void => {
      const abort = (): void => request.abort(new ClusterError('ERR_IPFS_TIMEOUT', 'context deadline exceeded'))
      deadline = setTimeout(abort, Math.min(milliseconds, MAX_TIMER))
    }
    try {
      const reply = await this.#callRoute(route, { ...this.#context, cluster, setDeadline }, request)
      return await writeReply(this.#defaults(headers), exchange, reply)
    } finally {
      clearTimeout(deadline)
    }
  }

  /**
   * Logs an unknown option once instead of rejecting it. Kubo ignores unknown options, and client libraries rely on
   * that.
   */
  #warnOfOption(command: string, name: string): void {
    const text = `${quote(name)} of ${command}`
    if (this.#unknownOptions.has(text) || this.#unknownOptions.size === MAX_UNKNOWN_OPTIONS) return
    this.#unknownOptions.add(text)
    this.#logger.warn(`ignoring the unknown option ${text}`)
  }

  /**
   * Checks the credentials and the origin of a request that the cluster serves. The node checks only the requests that
   * reach it.
   */
  async #checkAccess(request: HttpRequest): Promise<Reply | undefined> {
    const { raw, url } = request
    const denied = await this.#access?.check(request)
    if (denied !== undefined) return denied
    if (this.#cors.governs(raw) || !(await isCrossOrigin(raw, this.#headers))) return undefined
    this.#refusalLog.warn(
      `rejected a cross-origin request for ${redactTarget(url)} from ${raw.headers.origin ?? 'an unknown origin'}`
    )
    return FORBIDDEN
  }

  async #relay(exchange: Exchange, target: string): Promise<number> {
    const { request, response } = exchange
    const { raw, signal } = request
    try {
      return await this.#node.relay(raw, target, { response, signal })
    } catch (err) {
      if (signal.aborted) return 0
      this.#logger.error(
        `the IPFS node did not respond to ${raw.method} ${redactTarget(target)}: ${this.#node.reasonOf(err)}`
      )
      if (!response.headersSent) return this.#write(exchange, BAD_GATEWAY)
      // The client must not mistake a partial body for a complete one.
      response.destroy()
      return 0
    }
  }

  async #incompleteContent(
    cluster: ProxiedCluster,
    { raw, signal }: HttpRequest,
    target: string
  ): Promise<BlocksOf | undefined> {
    if (raw.method !== 'POST') return undefined
    try {
      return await incompleteContent(cluster, target, { signal })
    } catch (err) {
      // The request is relayed anyway, because the node may store the content, or respond with its own error.
      this.#logger.debug(`relaying ${redactTarget(target)} to the IPFS node: ${messageOf(err)}`)
      return undefined
    }
  }

  /** Serves a read command in the proxy, because the node would also accept paths from the request body. */
  async #readOwnContent(
    exchange: RoutedExchange<ProxyContext>,
    cluster: ProxiedCluster,
    { name }: Operation
  ): Promise<number> {
    const { request, target } = exchange
    try {
      await checkOwnership(cluster, target)
    } catch (err) {
      const status = statusOf(err)
      const error = messageOf(err)
      cluster.audit({ operation: name, target: pathOf(request), status, error })
      return this.#write(exchange, failure(proxyErrorBody, { ...describeFor(request, err), status }))
    }
    const { signal, memory } = request
    const open = (path: string): ContentSource => cluster.content.open(parsePath(path).root, { signal, memory })
    return this.#readContent(exchange, (path) => blockReader(open(path)))
  }

  async #readContent(exchange: Exchange, blocksOf: BlocksOf): Promise<number> {
    const { request, response } = exchange
    const { raw, signal, memory } = request
    const forbidden = await this.#checkAccess(request)
    if (forbidden !== undefined) return this.#write(exchange, forbidden)
    const headers = ['Server', SERVER, ...this.#cors.apply(raw, await this.#headers.for(raw))]
    for (let i = 0; i < headers.length; i += 2) response.appendHeader(headers[i] ?? '', headers[i + 1] ?? '')
    return answerContent(blocksOf, { request: raw, response, signal, memory })
  }

  async #callRoute(route: Route<ProxyContext>, context: ProxyContext, request: HttpRequest): Promise<Reply> {
    try {
      return await route.handle(context, request)
    } catch (err) {
      if (!request.signal.aborted) this.#logger[levelOf(err)](`sending error response: ${messageOf(err)}`)
      return failure(proxyErrorBody, { ...describeFor(request, err), status: streamStatusOf(err) })
    }
  }

  #write(exchange: Exchange, reply: Reply): Promise<number> {
    return writeReply(this.#defaults(), exchange, reply)
  }

  #defaults(headers: readonly string[] = []): ReplyDefaults {
    return {
      headers: ['Server', SERVER],
      errorBody: proxyErrorBody,
      corsHeaders: (request) => this.#cors.apply(request, headers),
      onStreamError: (message, level) => this.#logger[level](`response truncated: ${message}`)
    }
  }
}

/**
 * Returns the path for the audit log. The query is omitted, because the arguments of commands such as `config` can be
 * secrets.
 */
function pathOf({ url }: HttpRequest): string | undefined {
  return url.split('?', 1)[0]
}

/**
 * Reads the rest of a body, or closes the connection. An unread body would block the next request on the connection.
 */
async function discardBody(request: IncomingMessage): Promise<void> {
  if (request.complete || request.destroyed) return
  await linger(request)
  // destroySoon() first sends the rest of the response.
  if (!request.complete) request.socket.destroySoon()
}
