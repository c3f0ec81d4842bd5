import { createServer } from 'node:http'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { ClusterError } from '@ipfs-cluster/api'
import type { Multiaddr } from '@ipfs-cluster/api'
import { checkBrowserHost } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import { bindOptions, httpAddress } from '@ipfs-cluster/p2p/multiaddr'
import { prometheusContentType } from 'prom-client'
import type { PrometheusMetrics } from './prometheus-metrics.ts'

const REASONS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'address already in use',
  EACCES: 'permission denied',
  EADDRNOTAVAIL: 'cannot assign requested address'
}

/** Serves metrics at `/metrics`, without authentication. */
export class MetricsEndpoint implements Startable {
  readonly #metrics: PrometheusMetrics
  readonly #address: Multiaddr
  readonly #allowedHosts: readonly string[]
  readonly #server: Server
  #scrape: Promise<string> | undefined

  /**
   * @param address - `/ip4`, `/ip6` or `/dns4` with `/tcp/<port>`
   * @param allowedHosts - host names that browsers may use, besides `localhost` and IP addresses
   */
  constructor(metrics: PrometheusMetrics, address: Multiaddr, allowedHosts: readonly string[] = []) {
    this.#allowedHosts = allowedHosts
    this.#metrics = metrics
    this.#address = address
    this.#server = createServer((request, response) => void this.#serve(request, response))
  }

  /** The bound port, which the system may have chosen. Undefined while the endpoint is not listening. */
  get port(): number | undefined {
    const address = this.#server.address()
    return typeof address === 'object' ? address?.port : undefined
  }

  /**
   * @throws ClusterError `ERR_BAD_MULTIADDR` if the address is not a TCP address, `ERR_LISTEN` if it cannot be bound
   */
  async start(): Promise<void> {
    const tcp = httpAddress(this.#address)
    if (tcp === undefined) {
      throw new ClusterError(
        'ERR_BAD_MULTIADDR',
        `cannot listen on ${this.#address}: use an /ip4, /ip6 or /dns4 address with /tcp`
      )
    }
    await new Promise<void>((resolve, reject) => {
      const fail = (cause: NodeJS.ErrnoException): void => {
        const reason = REASONS[cause.code ?? ''] ?? cause.message
        const address = `${tcp.host.includes(':') ? `[${tcp.host}]` : tcp.host}:${tcp.port}`
        reject(new ClusterError('ERR_LISTEN', `listen tcp ${address}: bind: ${reason}`, { cause }))
      }
      this.#server.on('error', fail)
      // The setting takes one address, so `::` serves IPv4 too, as in the Go release.
      bindOptions(tcp)
        .then(({ host, port }) => this.#server.listen({ host, port }, resolve))
        .catch(fail)
    })
  }

  async stop(): Promise<void> {
    if (!this.#server.listening) return
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()))
    this.#server.closeAllConnections()
    await closed
  }

  /** Serves one request. Concurrent scrapes share their result. */
  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { url = '' } = request
    const refusal = checkBrowserHost(request, 'observations.metrics', this.#allowedHosts)
    if (refusal !== undefined) {
      response.writeHead(403, { 'Content-Type': 'text/plain; charset=utf-8' }).end(`${refusal}\n`)
      return
    }
    if (url.split('?')[0] !== '/metrics') {
      response.writeHead(404).end('404 page not found\n')
      return
    }
    this.#scrape ??= this.#metrics.text().finally(() => (this.#scrape = undefined))
    const text = await this.#scrape
    response.writeHead(200, { 'Content-Type': prometheusContentType }).end(text)
  }
}
