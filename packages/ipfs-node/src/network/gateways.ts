import { setTimeout as sleep } from 'node:timers/promises'
import type { Routing } from '@helia/interface'
import { withDeadline } from '@ipfs-cluster/runtime'
import type { ComponentLogger, PeerInfo } from '@libp2p/interface'
import { Queue } from '@libp2p/utils'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { CID } from 'multiformats/cid'
import { LRUCache } from 'lru-cache'
import { isBlock } from '../store/hashes.ts'
import type { Reputation } from './reputation.ts'
import {
  GATEWAY_HEDGE_DELAY,
  GATEWAY_TIMEOUT,
  MAX_GATEWAY_REQUESTS,
  MAX_GATEWAYS,
  MAX_REQUESTS_PER_UNPROVEN,
  MAX_UNPROVEN_REQUESTS
} from './defaults.ts'

/** Characters of the addresses of a gateway that are kept as its key. */
const MAX_KEY_LENGTH = 256

/** Addresses of one gateway that are tried for a block. */
const MAX_ADDRESSES = 3

export interface GatewaysInit {
  /**
   * Milliseconds for a gateway to send a block.
   *
   * @default 20_000
   */
  timeout?: number
  /**
   * Milliseconds after which the next gateway is asked, too.
   *
   * @default 500
   */
  hedgeDelay?: number
}

/**
 * Fetches blocks from providers that are [trustless
 * gateways](https://specs.ipfs.tech/http-gateways/trustless-gateway/).
 */
export class Gateways {
  readonly #logger: ComponentLogger
  readonly #reputation: Reputation
  readonly #init: GatewaysInit
  /**
   * Proven and unproven gateways use separate queues, as anyone can publish provider records for unresponsive gateways.
   */
  readonly #provenRequests = new Queue<Uint8Array>({ concurrency: MAX_GATEWAY_REQUESTS })
  readonly #unprovenRequests = new Queue<Uint8Array>({ concurrency: MAX_UNPROVEN_REQUESTS })
  /** Keys of the unproven gateways, once for each request. */
  readonly #trying: string[] = []
  /** Gateways that sent the last block that they were asked for, by key; the most recent first. */
  readonly #proven = new LRUCache<string, PeerInfo>({ max: MAX_GATEWAYS })

  constructor({ logger, reputation }: { logger: ComponentLogger; reputation: Reputation }, init: GatewaysInit = {}) {
    this.#logger = logger
    this.#reputation = reputation
    this.#init = init
  }

  /**
   * Asks the gateways that sent earlier blocks, which probably belong to the same DAG. Requests to slow ones continue
   * after this call, until the signal aborts.
   *
   * @param onBlock - receives the verified block
   * @returns true if the block has arrived
   */
  async askProven(cid: CID, signal: AbortSignal, onBlock: (bytes: Uint8Array) => void): Promise<boolean> {
    let hasArrived = false
    for (const gateway of [...this.#proven.values()]) {
      const request = this.fetch(gateway, cid, signal).then((bytes) => {
        hasArrived = true
        onBlock(bytes)
      })
      const delay = sleep(this.#init.hedgeDelay ?? GATEWAY_HEDGE_DELAY, undefined, { ref: false })
      await Promise.race([request.catch(() => {}), delay])
      if (hasArrived) return true
    }
    return false
  }

  /**
   * @returns verified bytes
   * @throws Error if the gateway fails or has failed recently, or sends a wrong block
   */
  async fetch(gateway: PeerInfo, cid: CID, signal: AbortSignal): Promise<Uint8Array> {
    // HTTP does not authenticate the peer ID of a provider record, so only the addresses identify a gateway.
    const key = gateway.multiaddrs.filter(isHttp).join(' ').slice(0, MAX_KEY_LENGTH)
    if (this.#reputation.isInBackoff(key)) throw new Error(`${this.#reputation.lastFailure(key)} (skipped for now)`)
    if (this.#proven.has(key)) return this.#fetch(this.#provenRequests, { key, gateway, cid }, signal)
    if (this.#trying.filter((other) => other === key).length >= MAX_REQUESTS_PER_UNPROVEN) {
      throw new Error('the gateway has not responded to earlier requests')
    }
    this.#trying.push(key)
    try {
      return await this.#fetch(this.#unprovenRequests, { key, gateway, cid }, signal)
    } finally {
      this.#trying.splice(this.#trying.indexOf(key), 1)
    }
  }

  async #fetch(
    queue: Queue<Uint8Array>,
    { key, gateway, cid }: { key: string; gateway: PeerInfo; cid: CID },
    signal: AbortSignal
  ): Promise<Uint8Array> {
    const request = async (limited: AbortSignal): Promise<Uint8Array> => {
      try {
        return await this.#request(gateway, cid, limited)
      } catch (err) {
        if (limited.aborted && !signal.aborted) this.#onFailure(key, 'timeout', false)
        throw err
      }
    }
    try {
      const bytes = await queue.add(() => withDeadline(this.#init.timeout ?? GATEWAY_TIMEOUT, signal, request), {
        signal
      })
      if (!isBlock(cid.multihash.bytes, bytes)) {
        this.#onFailure(key, 'the gateway sent an invalid block', true)
        throw new Error('the gateway sent an invalid block')
      }
      this.#reputation.onDelivered(key, bytes.length)
      this.#proven.set(key, gateway)
      return bytes
    } catch (err) {
      if (!signal.aborted) this.#proven.delete(key)
      throw err instanceof AggregateError ? (err.errors[0] ?? err) : err
    }
  }

  /** Concurrent requests that fail count as one failure. */
  #onFailure(key: string, reason: string, isViolation: boolean): void {
    if (!this.#reputation.isInBackoff(key)) this.#reputation.onFailure(key, reason, isViolation)
  }

  async #request({ id, multiaddrs }: PeerInfo, cid: CID, signal: AbortSignal): Promise<Uint8Array> {
    const { trustlessGatewayBlockBroker } = await import('@helia/trustless-gateway-client')
    // Without this stub, the broker would search for providers of every block.
    const routing: Pick<Routing, 'findProviders'> = {
      async *findProviders() {
        // The broker uses only the first address of a provider, which can have an IP version that this node lacks.
        for (const address of multiaddrs.filter((each) => isHttp(each) && isTls(each)).slice(0, MAX_ADDRESSES))
          yield { id: id.toCID(), multiaddrs: [address], router: 'search', fallback: false }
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

function isTls(address: Multiaddr): boolean {
  return address.getComponents().some(({ name }) => name === 'tls' || name === 'https')
}
