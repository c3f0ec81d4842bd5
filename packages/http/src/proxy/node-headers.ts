import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { LRUCache } from 'lru-cache'
import type { HeaderList } from '../reply/reply.ts'
import { HEADERS_RETRY, MAX_ORIGINS } from './defaults.ts'
import type { ProxiedNode } from './proxied-node.ts'

/** Headers from the preflight response to the origin of the request. */
const CORS_HEADERS = ['Access-Control-Allow-Origin', 'Vary', 'Access-Control-Allow-Credentials']

/** Headers that the node includes in all responses. */
const COMMON_HEADERS = ['Access-Control-Expose-Headers']

/**
 * The command for preflight requests. Kubo applies the same CORS rules to all commands, and allows this command with
 * any valid credentials.
 */
const COMMAND = '/api/v0/version'

export interface NodeHeadersInit {
  /** Names of further headers to copy. */
  extra: readonly string[]
  /** Path to request in order to read the headers that are common to all responses. */
  path: string
  /** Milliseconds for which headers are cached, or 0 to cache them forever. */
  ttl: number
}

/**
 * Copies headers of the node to responses of the cluster, so that the CORS rules in the configuration of the node apply
 * to both. The headers are requested on demand, and cached.
 */
export class NodeHeaders {
  readonly #node: Pick<ProxiedNode, 'headers' | 'credentialsFor'>
  readonly #path: string
  readonly #names: readonly string[]
  readonly #common: HeaderCache
  readonly #preflights: HeaderCache

  constructor(node: Pick<ProxiedNode, 'headers' | 'credentialsFor'>, { extra, path, ttl }: NodeHeadersInit) {
    this.#node = node
    this.#path = path
    this.#names = [...COMMON_HEADERS, ...extra]
    this.#common = headerCache(1, ttl)
    this.#preflights = headerCache(MAX_ORIGINS, ttl)
  }

  /** Returns the headers for the response to a request. Some can be missing while the node is down. */
  async for(request: IncomingMessage): Promise<HeaderList> {
    const [preflight, common] = await Promise.all([
      this.#preflight(request, request.headers.origin),
      this.#common.forceFetch(this.#path, {
        context: () => this.#node.headers('POST', this.#path, this.#node.credentialsFor(request))
      })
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
    const headers = { 'Access-Control-Request-Method': method, ...(origin !== undefined && { Origin: origin }) }
    return this.#preflights.forceFetch(`${method} ${origin ?? ''}`, {
      context: () => this.#node.headers('OPTIONS', COMMAND, { ...headers, ...this.#node.credentialsFor(request) })
    })
  }
}

/** A cache of headers. The context of each fetch is the function that sends the request to the node. */
type HeaderCache = LRUCache<string, IncomingHttpHeaders, () => Promise<IncomingHttpHeaders>>

/** Creates a cache that keeps serving the last headers after a failed request, until the next attempt. */
function headerCache(max: number, ttl: number): HeaderCache {
  return new LRUCache({
    max,
    ttl: Math.ceil(ttl),
    ttlResolution: 0,
    // A caller still needs its headers if other origins evict the entry during the request.
    ignoreFetchAbort: true,
    fetchMethod: (_key, stale, { context: send, options }) =>
      send().catch(() => {
        options.ttl = HEADERS_RETRY
        return stale ?? {}
      })
  })
}

function pick(headers: IncomingHttpHeaders, names: readonly string[]): string[] {
  return names.flatMap((name) => [headers[name.toLowerCase()] ?? []].flat().flatMap((value) => [name, value]))
}
