import type { Routing } from '@helia/interface'
import { withDeadline } from '@ipfs-cluster/utils'
import type { ComponentLogger, PeerInfo } from '@libp2p/interface'
import { Queue } from '@libp2p/utils'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { CID } from 'multiformats/cid'
import { isBlock } from '../dag/hashes.ts'
import { GATEWAY_TIMEOUT, MAX_GATEWAY_REQUESTS, MAX_GATEWAYS } from './defaults.ts'

/** Fetches blocks from providers that are [trustless gateways](https://specs.ipfs.tech/http-gateways/trustless-gateway/). */
export class Gateways {
  readonly #logger: ComponentLogger
  readonly #requests = new Queue<Uint8Array>({ concurrency: MAX_GATEWAY_REQUESTS })
  /** Gateways that sent the last block that they were asked for, by peer ID; the most recent last. */
  readonly #proven = new Map<string, PeerInfo>()

  constructor(logger: ComponentLogger) {
    this.#logger = logger
  }

  /**
   * Asks the gateways that sent earlier blocks, which probably belong to the same DAG.
   *
   * @returns verified bytes; undefined if none of them has the block
   */
  async fetchFromProven(cid: CID, signal: AbortSignal): Promise<Uint8Array | undefined> {
    for (const gateway of [...this.#proven.values()].reverse()) {
      const bytes = await this.fetch(gateway, cid, signal).catch(() => undefined)
      if (bytes !== undefined) return bytes
    }
    return undefined
  }

  /**
   * @returns verified bytes
   * @throws Error if the gateway fails, or sends a wrong block
   */
  async fetch(gateway: PeerInfo, cid: CID, signal: AbortSignal): Promise<Uint8Array> {
    const id = gateway.id.toString()
    try {
      const request = (): Promise<Uint8Array> =>
        withDeadline(GATEWAY_TIMEOUT, signal, (limited) => this.#request(gateway, cid, limited))
      const bytes = await this.#requests.add(request, { signal })
      if (!isBlock(cid.multihash.bytes, bytes)) throw new Error('the gateway sent a wrong block')
      this.#proven.delete(id)
      this.#proven.set(id, gateway)
      const [oldest = ''] = this.#proven.keys()
      if (this.#proven.size > MAX_GATEWAYS) this.#proven.delete(oldest)
      return bytes
    } catch (err) {
      if (!signal.aborted) this.#proven.delete(id)
      throw err instanceof AggregateError ? (err.errors[0] ?? err) : err
    }
  }

  async #request({ id, multiaddrs }: PeerInfo, cid: CID, signal: AbortSignal): Promise<Uint8Array> {
    const { trustlessGatewayBlockBroker } = await import('@helia/trustless-gateway-client')
    // The broker would search for providers of every block.
    const routing: Pick<Routing, 'findProviders'> = {
      async *findProviders() {
        yield { id: id.toCID(), multiaddrs, router: 'search', fallback: false }
      }
    }
    // A redirect could lead to a service in the network of this node.
    const create = trustlessGatewayBlockBroker({ transformRequestInit: (init) => ({ ...init, redirect: 'error' }) })
    const bytes = await create({ routing: routing as Routing, logger: this.#logger }).retrieve?.(cid, { signal })
    if (bytes === undefined) throw new Error('the gateway sent no block')
    return bytes
  }
}

/** True for the address of an HTTP server. */
export function isHttp(address: Multiaddr): boolean {
  return address.getComponents().some(({ name }) => name === 'http' || name === 'https')
}
