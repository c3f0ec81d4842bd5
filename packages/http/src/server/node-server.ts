import { createServer } from 'node:http'
import type { RequestListener, Server, ServerOptions } from 'node:http'
import { createServer as createTlsServer, Server as TlsServer } from 'node:https'
import type { Socket } from 'node:net'
import { limitConnections } from '@ipfs-cluster/runtime'
import { respondToClientError } from './client-error.ts'
import {
  CONNECTION_CHECK_INTERVAL,
  DEFAULT_IDLE_TIMEOUT,
  DEFAULT_MAX_HEADER_BYTES,
  DEFAULT_READ_HEADER_TIMEOUT,
  HEADER_SLACK
} from './defaults.ts'
import type { HttpApiInit } from './interface.ts'
import type { TlsFiles } from './tls.ts'

const MIN_TLS_VERSION = 'TLSv1.2'

/**
 * Creates a node:http server that does not listen itself. Its `connection` event accepts connections from any number of
 * listeners, and libp2p streams.
 */
export function createNodeServer(init: HttpApiInit, tls: TlsFiles | undefined, onRequest: RequestListener): Server {
  const options = serverOptions(init)
  const server =
    tls === undefined
      ? createServer(options, onRequest)
      : createTlsServer({ ...options, ...tls, minVersion: MIN_TLS_VERSION }, onRequest)
  limitConnections(server)
  server.on('clientError', (error, socket) => respondToClientError(error, socket as Socket, options.maxHeaderSize))
  // Starts the timer of node:http that closes connections whose header block does not arrive in time.
  server.emit('listening')
  return server
}

/** Makes a TLS server use another certificate for new connections. */
export function replaceCertificate(server: Server, tls: TlsFiles): void {
  if (server instanceof TlsServer) server.setSecureContext({ ...tls, minVersion: MIN_TLS_VERSION })
}

function serverOptions(init: HttpApiInit): ServerOptions & { maxHeaderSize: number } {
  const requestTimeout = init.readTimeout ?? 0
  const headersTimeout = init.readHeaderTimeout ?? DEFAULT_READ_HEADER_TIMEOUT
  return {
    requestTimeout,
    headersTimeout: requestTimeout > 0 ? Math.min(requestTimeout, headersTimeout || requestTimeout) : headersTimeout,
    keepAliveTimeout: init.idleTimeout ?? DEFAULT_IDLE_TIMEOUT,
    connectionsCheckingInterval: CONNECTION_CHECK_INTERVAL,
    maxHeaderSize: (init.maxHeaderBytes || DEFAULT_MAX_HEADER_BYTES) + HEADER_SLACK,
    requireHostHeader: false
  }
}
