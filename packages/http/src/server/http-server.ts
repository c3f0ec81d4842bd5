import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { ClusterError, isLocalAddress } from '@ipfs-cluster/api'
import type { Multiaddr } from '@ipfs-cluster/api'
import { AddressListener, messageOf, networkOf, PipelineQueue, withTimeShare } from '@ipfs-cluster/runtime'
import type { Logger, RepeatingTask, Tracer } from '@ipfs-cluster/runtime'
import { AccessLog, redactTarget } from './access-log.ts'
import { ABORT_GRACE, DEFAULT_READ_HEADER_TIMEOUT, DEFAULT_STOP_GRACE } from './defaults.ts'
import type { RoutedExchange } from '../routing/exchange.ts'
import { InFlight } from './in-flight.ts'
import type { HttpApi, HttpApiInit, HttpServerComponents, Libp2pHost } from './interface.ts'
import { Libp2pListener } from './libp2p-listener.ts'
import { SocketListener } from './listener.ts'
import type { ConnectionListener } from './listener.ts'
import { createNodeServer, replaceCertificate } from './node-server.ts'
import { ownHost } from './own-host.ts'
import { normalizeTarget, queryOf } from '../routing/paths.ts'
import { admitRequest, processBudgets } from '../routing/request-memory.ts'
import type { MemoryBudgets } from '../routing/request-memory.ts'
import { RequestMetrics } from './request-metrics.ts'
import type { Router } from '../routing/router.ts'
import type { StreamSocket } from './stream-socket.ts'
import { acceptTls, readTlsFiles, tlsReloader } from './tls.ts'
import type { TlsFiles, TlsReloaderInit } from './tls.ts'
import { traceRequest } from './trace-request.ts'

/** Handler of all requests of a server. */
export interface RequestHandler<C> {
  /** Section of `service.json`, which is also the name in the log. */
  readonly name: string
  readonly router: Router<C>
  /** How to turn on authentication, for the log; undefined if it is on. */
  readonly openAdvice?: string | undefined
  /** Handling of paths that end in a slash. @default `redirect` to the path without it */
  readonly trailingSlash?: 'redirect' | 'keep'
  /** Log line for an address that the server listens at. */
  listenMessage(address: Multiaddr): string
  /** Writes the response. @returns bytes of its body */
  handle(exchange: RoutedExchange<C>): Promise<number>
  /** Called when the server has stopped. */
  onStop?(): void | Promise<void>
}

/** Listens on TCP, Unix sockets and libp2p, and passes each request to a handler. */
export class HttpServer<C> implements HttpApi {
  readonly #init: HttpApiInit
  readonly #handler: RequestHandler<C>
  readonly #logger: Logger
  readonly #accessLogger: Logger
  readonly #metrics: RequestMetrics | undefined
  readonly #tracer: Tracer | undefined
  readonly #onRead: TlsReloaderInit['onRead']
  readonly #budgets: MemoryBudgets
  readonly #inFlight = new InFlight()
  readonly #pipeline = new PipelineQueue()
  readonly #peerHost: Libp2pHost | undefined
  readonly #listeners: ConnectionListener[] = []
  #addressListener: AddressListener | undefined
  #libp2p: Libp2pListener | undefined
  #servers: readonly Server[] = []
  #accessLog: AccessLog | undefined
  #tlsReloader: RepeatingTask | undefined
  #closing = new AbortController()

  constructor(
    init: HttpApiInit,
    handler: RequestHandler<C>,
    { logger, metrics, libp2p, tracer, onCertificate, budgets = processBudgets }: HttpServerComponents
  ) {
    this.#init = init
    this.#handler = handler
    this.#peerHost = libp2p
    this.#tracer = tracer
    this.#onRead = (certificate) => onCertificate?.(handler.name, certificate)
    this.#budgets = budgets
    this.#logger = logger.forComponent(handler.name)
    this.#accessLogger = logger.forComponent(`${handler.name}log`)
    this.#metrics = metrics && new RequestMetrics(metrics, handler.name)
  }

  get addresses(): Multiaddr[] {
    return this.#listeners.flatMap((listener) => listener.addresses)
  }

  get libp2pAddresses(): Multiaddr[] {
    return this.#libp2p?.addresses ?? []
  }

  async start(): Promise<void> {
    if (this.#servers.length > 0) return
    const tls = await this.#readTls()
    const server = this.#createServer(tls)
    this.#servers = [server]
    this.#closing = new AbortController()
    this.#accessLog = new AccessLog(this.#init.httpLogFile, this.#accessLogger)
    try {
      await this.#listen((socket) => this.#accept(server, tls, socket))
      this.#libp2p = await this.#listenOverLibp2p(tls === undefined ? server : undefined)
    } catch (err) {
      await this.stop()
      throw err
    }
    this.#logAddresses()
    this.#warnIfOpen()
    if (tls !== undefined) this.#reloadTls(server, tls)
  }

  async stop(): Promise<void> {
    const servers = this.#servers
    if (servers.length === 0) return
    this.#servers = []
    await this.#tlsReloader?.stop()
    await this.#addressListener?.stop()
    const listeners = this.#libp2p === undefined ? this.#listeners : [...this.#listeners, this.#libp2p]
    const closed = Promise.all(listeners.map((listener) => listener.close()))
    for (const server of servers) server.closeIdleConnections()
    const reason = new ClusterError('ERR_SHUTTING_DOWN', 'the peer is shutting down')
    this.#closing.abort(reason)
    await this.#inFlight.idle(this.#init.stopGrace ?? DEFAULT_STOP_GRACE)
    this.#inFlight.abortAll(reason)
    await this.#inFlight.idle(ABORT_GRACE)
    for (const listener of listeners) listener.dropConnections()
    await closed
    this.#listeners.length = 0
    this.#libp2p = undefined
    for (const server of servers) server.close()
    await this.#accessLog?.close()
    await this.#handler.onStop?.()
  }

  #createServer(tls: TlsFiles | undefined): Server {
    return createNodeServer(
      this.#init,
      tls,
      (request, response) =>
        void withTimeShare(networkOf(request.socket.remoteAddress) ?? 'local', () => this.#serve(request, response))
    )
  }

  async #listen(onConnection: (socket: Socket) => void): Promise<void> {
    this.#addressListener = new AddressListener({
      addresses: this.#init.httpListenMultiaddress,
      listen: async (address) => void this.#listeners.push(await SocketListener.open(address, onConnection)),
      log: this.#logger
    })
    await this.#addressListener.start()
  }

  /** @param plainServer - the server without TLS, if there is one. libp2p streams are already encrypted */
  async #listenOverLibp2p(plainServer: Server | undefined): Promise<Libp2pListener | undefined> {
    const own = await ownHost(this.#init, this.#logger)
    const host = own ?? this.#peerHost
    if (host === undefined) return undefined
    const server = plainServer ?? this.#createServer(undefined)
    if (plainServer === undefined) this.#servers = [...this.#servers, server]
    await own?.start()
    const onConnection = (socket: StreamSocket): boolean => server.emit('connection', socket)
    return Libp2pListener.open(host, onConnection, async () => own?.stop())
  }

  #logAddresses(): void {
    for (const address of this.addresses) this.#logger.info(this.#handler.listenMessage(address))
    if (this.#libp2p === undefined) return
    this.#logger.info(`${this.#handler.name.toUpperCase()} (libp2p-http): ENABLED. Listening on:`)
    for (const address of this.libp2pAddresses) this.#logger.info(`        ${address}`)
  }

  #warnIfOpen(): void {
    const { httpListenMultiaddress, libp2pListenMultiaddress = [] } = this.#init
    const { openAdvice } = this.#handler
    const exposed = [...httpListenMultiaddress, ...libp2pListenMultiaddress].filter((each) => !isLocalAddress(each))
    if (openAdvice === undefined || exposed.length === 0) return
    this.#logger.warn(
      `listening on ${exposed.join(', ')} without authentication: anyone who can connect can change the pinset. ` +
        `${openAdvice}, or restrict access to the port`
    )
  }

  #reloadTls(server: Server, current: TlsFiles): void {
    const { sslCertFile: certFile = '', sslKeyFile: keyFile = '' } = this.#init
    const onChange = (files: TlsFiles): void => replaceCertificate(server, files)
    this.#tlsReloader = tlsReloader({ certFile, keyFile, current, onChange, onRead: this.#onRead, log: this.#logger })
    this.#tlsReloader.start()
  }

  async #readTls(): Promise<TlsFiles | undefined> {
    const { sslCertFile: cert = '', sslKeyFile: key = '' } = this.#init
    if (cert === '' && key === '') return undefined
    if (cert === '' || key === '') {
      throw new ClusterError('ERR_TLS_FILES', 'ssl_cert_file and ssl_key_file must be set together')
    }
    return readTlsFiles(cert, key)
  }

  #accept(server: Server, tls: TlsFiles | undefined, socket: Socket): void {
    const onAccept = (accepted: Socket): boolean => server.emit('connection', accepted)
    if (tls === undefined) onAccept(socket)
    else acceptTls(socket, this.#init.readHeaderTimeout ?? DEFAULT_READ_HEADER_TIMEOUT, onAccept)
  }

  async #serve(raw: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = 'GET', url: target = '/' } = raw
    const startedAt = performance.now()
    await this.#pipeline.waitForTurn(raw, response)
    const abort = this.#inFlight.track(response, this.#init.writeTimeout ?? 0)
    try {
      const exchange = this.#route(raw, response, abort)
      const size = await traceRequest(this.#tracer, exchange, () => this.#handler.handle(exchange))
      this.#metrics?.count(exchange.route?.name, response.statusCode, startedAt)
      // Public routes are not logged, because health probes come every few seconds and change nothing. Logins, which
      // use POST, are the exception.
      if (exchange.route?.access !== 'public' || raw.method === 'POST')
        this.#accessLog?.write(exchange.request, target, response, size)
    } catch (err) {
      this.#logger.error(`cannot respond to ${method} ${redactTarget(target)}: ${messageOf(err)}`)
      response.destroy()
    }
  }

  #route(raw: IncomingMessage, response: ServerResponse, abort: AbortController): RoutedExchange<C> {
    const { method = 'GET', url: target = '/' } = raw
    const { url, redirect } = normalizeTarget(target, method, this.#handler.trailingSlash)
    const match = this.#handler.router.find(method, url)
    const request = {
      raw,
      url,
      params: match?.params ?? {},
      query: queryOf(target),
      signal: abort.signal,
      closing: this.#closing.signal,
      abort: (reason: Error) => abort.abort(reason)
    }
    // A page needs the slash at the end of its path for its relative links, so it is not redirected.
    const isPage = match?.route.path.endsWith('/') === true
    return {
      request,
      response,
      target,
      redirect: isPage ? undefined : redirect,
      route: match?.route,
      admit: (caller, operation) => admitRequest(this.#budgets, { request, response }, caller, operation)
    }
  }
}
