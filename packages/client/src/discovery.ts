import { ClusterError, isApiUrl, PeerApi } from '@ipfs-cluster/api'
import { abortable, withDeadline } from '@ipfs-cluster/runtime'
import { listOf } from './decoders.ts'
import { endpointOf, originOf } from './endpoint.ts'
import type { Endpoint } from './endpoint.ts'
import { TransportError } from './errors.ts'
import { rotate, tryEach } from './failover.ts'
import { Requester } from './requester.ts'
import type { RequesterInit } from './requester.ts'
import type { Transport, TransportRequest, TransportResponse } from './transport/interface.ts'

/** Options for discovering the REST APIs of the peers. */
export interface DiscoveryOptions {
  /**
   * Prefer the peers that have all of these tags. Other peers receive requests only if none of them responds.
   *
   * @default all peers are equal
   */
  readonly tags?: Readonly<Record<string, string>>
  /** Milliseconds between two updates of the list of peers. @default 30,000 */
  readonly interval?: number
  /**
   * Send credentials to discovered `http:` URLs. This option has no effect if any of the configured hosts uses TLS.
   *
   * @default false
   */
  readonly allowHttp?: boolean
  /** Returns false for a URL that the client must not contact. @default all URLs are accepted */
  readonly accept?: (url: URL) => boolean
  /** Called after each update with the preferred peers. */
  readonly onUpdate?: (peers: readonly PeerApi[]) => void
  /**
   * Called if an update fails, or ignores an unsafe URL. After a failure, the client keeps its current list of peers.
   */
  readonly onError?: (error: unknown) => void
}

export interface DiscoveryInit extends DiscoveryOptions {
  readonly hosts: readonly [Endpoint, ...Endpoint[]]
  readonly auth?: RequesterInit['auth']
  readonly balance: 'failover' | 'round-robin'
  readonly open: (endpoint: Endpoint) => Transport
}

const DEFAULT_INTERVAL = 30_000
/** Longest delay of a timer, in milliseconds. */
const MAX_INTERVAL = 2 ** 31 - 1
/** Time limit for one peer to return the list, in milliseconds. */
const LIST_TIMEOUT = 5000
const MAX_LIST_BYTES = 4 * 1024 * 1024
const MAX_PEERS = 1000

/** Sends requests to the peers that `GET /peers/apis` lists, and updates that list from the first request on. */
export class DiscoveryTransport implements Transport {
  readonly origin: string
  readonly #init: DiscoveryInit
  readonly #interval: number
  readonly #hosts: readonly Transport[]
  readonly #closed = new AbortController()
  /** All open transports, starting with the configured hosts. */
  #known: readonly Transport[]
  #preferred: readonly Transport[] = []
  /** Peers that have not responded since the last update began. They are tried last. */
  readonly #failed = new Set<Transport>()
  #firstUpdate: Promise<void> | undefined
  #timer: NodeJS.Timeout | undefined
  /**
   * Round-robin counter. Its initial value is random, so that short-lived clients do not all start with the same peer.
   */
  #turn = Math.floor(Math.random() * MAX_PEERS)

  /** @throws RangeError for an invalid interval */
  constructor(init: DiscoveryInit) {
    const { hosts, interval = DEFAULT_INTERVAL } = init
    if (!(interval >= 1 && interval <= MAX_INTERVAL))
      throw new RangeError(`discover.interval must be between 1 and ${MAX_INTERVAL} milliseconds`)
    this.origin = originOf(hosts[0])
    this.#init = init
    this.#interval = interval
    this.#hosts = hosts.map((host) => this.#open(host))
    this.#known = this.#hosts
  }

  async request(request: TransportRequest): Promise<TransportResponse> {
    // If the signal aborts, the transport call below reports the abort.
    await abortable((this.#firstUpdate ??= this.#poll()), request).catch(() => {})
    const responsive = this.#preferred.filter((each) => !this.#failed.has(each))
    const first = rotate(responsive, this.#init.balance === 'round-robin' ? this.#turn++ : this.#turn)
    const rest = this.#known.toSorted((a, b) => Number(this.#failed.has(a)) - Number(this.#failed.has(b)))
    // Each update gives the failed peers another chance, so only a stall is remembered for longer.
    return tryEach([...new Set([...first, ...rest])], request, { avoidsOnlyStalled: true })
  }

  async close(): Promise<void> {
    this.#closed.abort()
    clearTimeout(this.#timer)
    await Promise.all(this.#known.map((each) => each.close()))
  }

  async #poll(): Promise<void> {
    const { signal } = this.#closed
    try {
      const { source, peers } = await this.#fetchList()
      if (!signal.aborted) this.#update(source, peers)
    } catch (error) {
      if (!signal.aborted) this.#init.onError?.(error)
    } finally {
      if (!signal.aborted) this.#timer = setTimeout(() => void this.#poll(), this.#interval).unref()
    }
  }

  /**
   * Fetches the list of peers. Tries the configured hosts first, so that a revoked peer cannot keep itself on the list.
   */
  async #fetchList(): Promise<{ source: Transport; peers: PeerApi[] }> {
    const { auth } = this.#init
    const errors: unknown[] = []
    this.#failed.clear()
    for (const source of this.#known) {
      this.#closed.signal.throwIfAborted()
      const requester = new Requester(source, { ...(auth && { auth }), maxAnswer: MAX_LIST_BYTES })
      try {
        const peers = await withDeadline(LIST_TIMEOUT, this.#closed.signal, (signal) =>
          requester.document('GET', '/peers/apis', listOf(PeerApi), { signal })
        )
        return { source, peers: peers.slice(0, MAX_PEERS) }
      } catch (error) {
        errors.push(error)
      }
    }
    throw new AggregateError(
      errors,
      'cannot discover peers: no peer returned the list. Check the credentials, and include a host that is not a Go peer'
    )
  }

  #update(source: Transport, listed: readonly PeerApi[]): void {
    const { tags = {}, accept = () => true, onUpdate } = this.#init
    const peers = listed.filter((peer) => this.#isSafe(peer) && accept(new URL(peer.url)))
    const preferred = peers.filter((peer) => Object.entries(tags).every(([name, value]) => peer.tags[name] === value))
    const byOrigin = new Map(this.#known.map((each) => [each.origin, each]))
    const transportOf = ({ url }: PeerApi): Transport => {
      const endpoint = endpointOf(new URL(url))
      const transport = byOrigin.get(originOf(endpoint)) ?? this.#open(endpoint)
      byOrigin.set(transport.origin, transport)
      return transport
    }
    // The source stays even if its list is empty, because it may be the only peer that is left to query.
    const known = new Set([...this.#hosts, ...peers.map(transportOf), source])
    // Unused transports can be closed at once, because `close` lets running requests finish.
    for (const each of this.#known) if (!known.has(each)) each.close().catch(() => {})
    this.#known = [...known]
    this.#preferred = preferred.map(transportOf)
    onUpdate?.(preferred)
  }

  #isSafe({ id, url }: PeerApi): boolean {
    const reason = this.#refusalOf(url)
    if (reason === undefined) return true
    this.#init.onError?.(new ClusterError('ERR_BAD_RESPONSE', `ignoring the URL of peer ${id}: ${reason}`))
    return false
  }

  #refusalOf(url: string): string | undefined {
    const { hosts, auth, allowHttp = false } = this.#init
    if (!isApiUrl(url)) return 'it is invalid. Fix api.restapi.advertise_url on that peer'
    if (new URL(url).protocol === 'https:') return undefined
    if (hosts.some(({ scheme }) => scheme === 'https'))
      return 'it does not use TLS, but a configured host does. Advertise an https URL'
    if (auth !== undefined && !allowHttp)
      return 'credentials would be sent without TLS. Advertise an https URL, or set discover.allowHttp'
    return undefined
  }

  /** Opens a transport that records its failures. */
  #open(endpoint: Endpoint): Transport {
    const inner = this.#init.open(endpoint)
    const transport: Transport = {
      origin: originOf(endpoint),
      close: () => inner.close(),
      request: async (request) => {
        // A request that has timed out on another peer is no evidence against this one.
        const isExpired = request.signal?.aborted === true
        try {
          return await inner.request(request)
        } catch (error) {
          if (error instanceof TransportError && !isExpired) this.#failed.add(transport)
          throw error
        }
      }
    }
    return transport
  }
}
