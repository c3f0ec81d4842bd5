import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { BoundedCache } from '@ipfs-cluster/api'
import type { HeaderList } from '../reply/reply.ts'
import { HEADERS_RETRY, MAX_ORIGINS } from './defaults.ts'
import type { Credentials, ProxiedNode } from './proxied-node.ts'
import { CachedValue } from './cached-value.ts'

/** Headers from the preflight response to the origin of the request. */
const CORS_HEADERS = ['Access-Control-Allow-Origin', 'Vary', 'Access-Control-Allow-Credentials']

/** Headers that all responses of the node have. */
const COMMON_HEADERS = ['Access-Control-Expose-Headers']

/** Kubo has the same CORS rules for all commands, and allows this one with any valid credentials. */
const COMMAND = '/api/v0/version'

export interface NodeHeadersInit {
  /** Names of further headers to copy. */
  extra: readonly string[]
  /** Path of the request for the headers that all responses have. */
  path: string
  /** Milliseconds for which headers are cached; 0: forever. */
  ttl: number
}

/**
 * Headers of the node for responses of the cluster, so that the CORS rules in the configuration of the node apply to
 * both. They are requested when needed, and cached.
 */
export class NodeHeaders {
  readonly #node: Pick<ProxiedNode, 'headers' | 'credentialsFor'>
  readonly #ttl: number
  readonly #names: readonly string[]
  readonly #common: CachedValue<IncomingHttpHeaders, Credentials>
  readonly #preflights = new BoundedCache<string, CachedValue<IncomingHttpHeaders, Credentials>>(MAX_ORIGINS)

  constructor(node: Pick<ProxiedNode, 'headers' | 'credentialsFor'>, { extra, path, ttl }: NodeHeadersInit) {
    this.#node = node
    this.#ttl = ttl
    this.#names = [...COMMON_HEADERS, ...extra]
    this.#common = this.#cache((credentials) => node.headers('POST', path, credentials))
  }

  /** Headers for the response to a request. Fewer while the node is down. */
  async for(request: IncomingMessage): Promise<HeaderList> {
    const [preflight, common] = await Promise.all([
      this.#preflight(request, request.headers.origin),
      this.#common.get(this.#node.credentialsFor(request))
    ])
    return [...pick(preflight, CORS_HEADERS), ...pick(common, this.#names)]
  }

  /**
   * True if the node allows an origin to use a method. While the node is down, only origins in the cache are allowed.
   */
  async allows(request: IncomingMessage, origin: string): Promise<boolean> {
    const allowed = (await this.#preflight(request, origin))['access-control-allow-origin']
    return allowed === '*' || allowed === origin
  }

  /** Headers for the response to a CORS preflight. They let the origins that the node allows send credentials. */
  async forPreflight(request: IncomingMessage): Promise<HeaderList> {
    const { origin, 'access-control-request-headers': names = '' } = request.headers
    return [
      ...pick(await this.#preflight(request, origin, 'POST'), CORS_HEADERS),
      'Access-Control-Allow-Headers',
      names
    ]
  }

  async #preflight(
    request: IncomingMessage,
    origin: string | undefined,
    method = request.method ?? ''
  ): Promise<IncomingHttpHeaders> {
    const key = `${method} ${origin ?? ''}`
    let cached = this.#preflights.get(key)
    if (cached === undefined) {
      const headers = { 'Access-Control-Request-Method': method, ...(origin !== undefined && { Origin: origin }) }
      cached = this.#cache((credentials) => this.#node.headers('OPTIONS', COMMAND, { ...headers, ...credentials }))
      this.#preflights.set(key, cached)
    }
    return cached.get(this.#node.credentialsFor(request))
  }

  #cache(
    fetch: (credentials: Credentials) => Promise<IncomingHttpHeaders>
  ): CachedValue<IncomingHttpHeaders, Credentials> {
    return new CachedValue(fetch, { initial: {}, ttl: this.#ttl, retryDelay: HEADERS_RETRY })
  }
}

function pick(headers: IncomingHttpHeaders, names: readonly string[]): string[] {
  return names.flatMap((name) => [headers[name.toLowerCase()] ?? []].flat().flatMap((value) => [name, value]))
}
