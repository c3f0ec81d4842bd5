import type { IncomingMessage } from 'node:http'
import type { Multiaddr } from '@ipfs-cluster/api'
import type { Caller, Cluster } from '@ipfs-cluster/core'
import { continueAs, messageOf } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import { redactingLogger } from '../auth/redacting-logger.ts'
import { Auth } from '../auth/auth.ts'
import { BrowserGuard } from '../auth/browser-guard.ts'
import { callerContexts } from '../auth/caller-contexts.ts'
import type { CallerContexts } from '../auth/caller-contexts.ts'
import { healthRoute, tokenRoute } from './common-routes.ts'
import type { ConsoleLogins } from '../auth/console-logins.ts'
import { ticketRoutes } from './ticket-routes.ts'
import { Cors } from '../auth/cors.ts'
import { importFormToken } from '../auth/form-token.ts'
import type { RoutedExchange } from '../routing/exchange.ts'
import { describeFor, failure, levelOf, refused, statusOf } from '../reply/failure.ts'
import type { ErrorBody } from '../reply/failure.ts'
import { missingHost } from './host-header.ts'
import type { RequestHandler } from './http-server.ts'
import type { HttpApiInit } from './interface.ts'
import { empty } from '../reply/reply.ts'
import type { Reply } from '../reply/reply.ts'
import type { Route } from '../routing/route.ts'
import { Router } from '../routing/router.ts'
import { checkPath, checkQuery } from '../routing/strict-query.ts'
import { writeReply } from '../reply/write-reply.ts'
import type { ReplyDefaults } from '../reply/write-reply.ts'

/** The pseudo-route for preflights. Browsers send no credentials with OPTIONS, and no route uses that method. */
const PREFLIGHT = { name: 'preflight', access: 'public' } as const

/** Definition of an HTTP API. */
export interface ApiDefinition<C> {
  /** Section of `service.json`, which is also the name in the log. */
  readonly name: string
  readonly routes: readonly Route<C>[]
  /** Verifies the tokens of users, and audits refusals. */
  readonly cluster: Pick<Cluster, 'as' | 'access' | 'facts'>
  /** Creates the context that the route handlers receive for the requests of one caller. */
  readonly contextFor: (caller: Caller) => C
  readonly errorBody: ErrorBody
  /** Refuses queries that a route would misread. @default false */
  readonly hasStrictQueries?: boolean
  /** Response for an error that the API reports in its own way. @default the status of the error */
  errorReply?(error: unknown): Reply | undefined
  /** Relative URL to which browsers that request `/` are redirected, without a login. @default not found */
  readonly homePage?: string | undefined
  /** Lets commands log a browser in. @default no tickets */
  readonly logins?: ConsoleLogins
  /** Headers about the state of the peer. */
  stateHeaders?(request: IncomingMessage): readonly string[]
  /** Called when the server has stopped. */
  onStop?(): void
}

/**
 * Handles the requests of an API in this order: authentication, CORS, cross-origin pages, form of the path, route
 * (docs/dev/spec/rest.md#1-request-pipeline).
 */
export class ApiHandler<C> implements RequestHandler<C> {
  readonly name: string
  readonly router: Router<C>
  readonly #api: ApiDefinition<C>
  readonly #isLocalSocket: boolean
  readonly #logger: Logger
  readonly #auth: Auth
  readonly #cors: Cors
  readonly #guard: BrowserGuard
  readonly #defaults: ReplyDefaults
  readonly #contextOf: CallerContexts<C>

  constructor(init: HttpApiInit, api: ApiDefinition<C>, logger: Logger) {
    this.name = api.name
    this.#api = api
    this.#logger = redactingLogger(logger)
    this.#contextOf = callerContexts(api.contextFor)
    this.#auth = new Auth({
      api: api.name,
      credentials: init.basicAuthCredentials ?? null,
      isLocalSocket: init.isLocalSocket,
      logins: api.logins,
      cluster: api.cluster,
      log: logger
    })
    this.#isLocalSocket = init.isLocalSocket === true
    this.#cors = new Cors(init)
    this.#guard = new BrowserGuard({
      section: api.name,
      cors: this.#cors,
      auth: this.#auth,
      allowedHosts: init.allowedHosts ?? []
    })
    const tickets = api.logins === undefined ? [] : ticketRoutes(this.#auth, api.logins)
    this.router = new Router([...api.routes, ...tickets, tokenRoute(this.#auth), healthRoute])
    this.#defaults = {
      headers: Object.entries(init.headers ?? {}).flatMap(([name, values]) => values.flatMap((value) => [name, value])),
      errorBody: api.errorBody,
      corsHeaders: (request) => this.#cors.headersFor(request),
      stateHeaders: (request) => api.stateHeaders?.(request) ?? [],
      onStreamError: (message, level) => this.#logger[level](`response truncated: ${message}`)
    }
  }

  get openAdvice(): string | undefined {
    return this.#auth.isOpen ? `Set ${this.name}.basic_auth_credentials` : undefined
  }

  listenMessage(address: Multiaddr): string {
    if (this.#isLocalSocket) return `${this.name.toUpperCase()} (local socket): ${address}`
    return `${this.name.toUpperCase()} (HTTP${this.#auth.isOpen ? '' : ' - authenticated'}): ${address}`
  }

  async handle(exchange: RoutedExchange<C>): Promise<number> {
    const reply = await this.#reply(exchange)
    const headers = exchange.route?.headers
    return writeReply(
      this.#defaults,
      exchange,
      headers === undefined ? reply : { ...reply, headers: [...(reply.headers ?? []), ...headers] }
    )
  }

  onStop(): void {
    this.#api.onStop?.()
  }

  async #reply(exchange: RoutedExchange<C>): Promise<Reply> {
    const { request, route } = exchange
    const { raw } = request
    const hostless = missingHost(raw)
    if (hostless !== undefined) return hostless
    const { homePage } = this.#api
    // Only browsers list `text/html` explicitly.
    const isBrowser = raw.method === 'GET' && raw.headers.accept?.includes('text/html') === true
    if (homePage !== undefined && isBrowser && /^\/(\?|$)/.test(request.url))
      return { ...empty(307), headers: ['Location', homePage] }
    if (route?.hasFormToken === true) await importFormToken(request)
    const auth = await this.#auth.check(request, raw.method === 'OPTIONS' ? PREFLIGHT : route)
    if ('status' in auth) {
      return {
        ...failure(this.#api.errorBody, auth),
        withoutCors: auth.status !== 403
      }
    }
    const preflight = this.#cors.preflight(raw)
    if (preflight !== undefined) return preflight
    const crossOrigin = this.#guard.check(raw, route)
    if (crossOrigin !== undefined) return failure(this.#api.errorBody, refused('ERR_FORBIDDEN', crossOrigin))
    if (auth.user !== undefined) await continueAs(`user ${encodeURIComponent(auth.user)}`, exchange.request)
    this.#auth.watch(exchange, auth)
    return this.#callRoute(exchange, auth)
  }

  async #callRoute(exchange: RoutedExchange<C>, caller: Caller): Promise<Reply> {
    const { request, redirect, route } = exchange
    if (route === undefined) return redirect ?? this.#noRoute(request.url)
    try {
      if (this.#api.hasStrictQueries === true) checkPath(route, request.params)
      if (redirect !== undefined) return redirect
      if (this.#api.hasStrictQueries === true) checkQuery(route, request.url)
      await exchange.admit(caller, route)
      return await route.handle(this.#contextOf(caller, request.raw), request)
    } catch (err) {
      const status = statusOf(err, route)
      if (!request.signal.aborted) this.#logger[levelOf(err)](`sending error response: ${status}: ${messageOf(err)}`)
      return this.#api.errorReply?.(err) ?? failure(this.#api.errorBody, { ...describeFor(request, err), status })
    }
  }

  #noRoute(url: string): Reply {
    const { errorBody } = this.#api
    const methods = this.router.methodsOf(url)
    if (methods.length === 0) return failure(errorBody, refused('ERR_NO_ROUTE', 'not found'))
    return failure(errorBody, refused('ERR_BAD_METHOD', 'method not allowed', ['Allow', methods.join(', ')]))
  }
}
