import type { IncomingMessage } from 'node:http'
import type { Reply, HeaderList } from '../reply/reply.ts'

const VARY: HeaderList = ['Vary', 'Origin']
const VARY_PREFLIGHT: HeaderList = ['Vary', 'Origin, Access-Control-Request-Method, Access-Control-Request-Headers']

const DEFAULT_EXPOSED_HEADERS: readonly string[] = [
  'Content-Type',
  'X-Stream-Output',
  'X-Chunked-Output',
  'X-Content-Length'
]

/** The `cors_*` settings of an API. */
export interface CorsInit {
  /** Origins whose scripts may read responses; one `*` in each may stand for any part. @default all origins */
  corsAllowedOrigins?: readonly string[]
  /** Methods that such scripts may use. @default GET, POST and HEAD */
  corsAllowedMethods?: readonly string[]
  /** Request headers that such scripts may set. @default Accept, Content-Type and X-Requested-With */
  corsAllowedHeaders?: readonly string[]
  /** Response headers that such scripts may read. */
  corsExposedHeaders?: readonly string[]
  /** Lets browsers send credentials along. @default false */
  corsAllowCredentials?: boolean
  /** Milliseconds for which a browser may cache a preflight response. @default 0 */
  corsMaxAge?: number
}

/** Cross-origin requests, with the rules of the Go release (docs/dev/spec/rest.md#7-authentication-cors-tls-libp2p). */
export class Cors {
  readonly #origins: OriginSet
  readonly #methods: ReadonlySet<string>
  /** Methods that the configuration lists, without the defaults. */
  readonly #namedMethods: ReadonlySet<string>
  readonly #headers: ReadonlySet<string>
  readonly #anyHeader: boolean
  readonly #exposed: string
  readonly #credentials: boolean
  readonly #maxAge: number

  constructor(init: CorsInit) {
    this.#origins = new OriginSet(init.corsAllowedOrigins ?? [])
    this.#methods = new Set(
      nonEmptyOr(init.corsAllowedMethods, ['GET', 'POST', 'HEAD']).map((method) => method.toUpperCase())
    )
    this.#namedMethods = new Set((init.corsAllowedMethods ?? []).map((method) => method.toUpperCase()))
    const headers = nonEmptyOr(init.corsAllowedHeaders, ['accept', 'content-type', 'x-requested-with'])
    this.#headers = new Set(['origin', ...headers.map((header) => header.toLowerCase())])
    this.#anyHeader = this.#headers.has('*')
    this.#exposed = (init.corsExposedHeaders ?? DEFAULT_EXPOSED_HEADERS).join(', ')
    this.#credentials = init.corsAllowCredentials ?? false
    this.#maxAge = Math.floor((init.corsMaxAge ?? 0) / 1000)
  }

  /** Headers for the response to a request that is not a preflight. */
  headersFor(request: IncomingMessage): HeaderList {
    if (!this.accepts(request)) return VARY
    const headers = [...this.#allow(request.headers.origin ?? ''), ...VARY]
    if (this.#exposed !== '') headers.push('Access-Control-Expose-Headers', this.#exposed)
    return headers
  }

  /** True if a request includes an origin, and both the origin and the method are allowed. */
  accepts({ headers: { origin }, method }: IncomingMessage): boolean {
    return origin !== undefined && this.#origins.accepts(origin) && this.#acceptsMethod(method)
  }

  /** True if pages of an origin may use a method that changes something. */
  allowsChange(method: string, origin: string): boolean {
    return this.#namedMethods.has(method) && this.#origins.accepts(origin)
  }

  /** True if the configuration lists the origin, not only `*`. */
  lists(origin: string): boolean {
    return this.#origins.lists(origin)
  }

  /** Response to a preflight; undefined for other requests. */
  preflight(request: IncomingMessage): Reply | undefined {
    const method = request.headers['access-control-request-method']
    if (request.method !== 'OPTIONS' || method === undefined || method === '') return undefined
    return {
      kind: 'empty',
      status: 204,
      bare: true,
      withoutCors: true,
      headers: this.#preflightHeaders(request, method)
    }
  }

  #preflightHeaders(request: IncomingMessage, method: string): HeaderList {
    const { origin } = request.headers
    const names = request.headers['access-control-request-headers']
    if (origin === undefined || !this.#origins.accepts(origin) || !this.#acceptsMethod(method)) return VARY_PREFLIGHT
    if (names !== undefined && !this.#acceptsHeaders(names)) return VARY_PREFLIGHT
    const headers = [...this.#allow(origin), 'Access-Control-Allow-Methods', method, ...VARY_PREFLIGHT]
    if (names !== undefined && names !== '') headers.push('Access-Control-Allow-Headers', names)
    if (this.#maxAge > 0) headers.push('Access-Control-Max-Age', String(this.#maxAge))
    return headers
  }

  #allow(origin: string): string[] {
    const headers = ['Access-Control-Allow-Origin', this.#origins.acceptsAll ? '*' : origin]
    if (this.#credentials) headers.push('Access-Control-Allow-Credentials', 'true')
    return headers
  }

  #acceptsMethod(method: string | undefined): boolean {
    return method === 'OPTIONS' || (method !== undefined && this.#methods.has(method))
  }

  /**
   * True if all requested headers are allowed. Only browsers send preflights, and they send the names in lower case and
   * sorted.
   */
  #acceptsHeaders(list: string): boolean {
    if (this.#anyHeader || list === '') return true
    const names = list
      .split(',')
      .map((name) => name.trim())
      .filter((name) => name !== '')
    return names.every((name, i) => this.#headers.has(name) && name > (names[i - 1] ?? ''))
  }
}

function nonEmptyOr(list: readonly string[] | undefined, otherwise: readonly string[]): readonly string[] {
  return list === undefined || list.length === 0 ? otherwise : list
}

/** Set of origins, each with at most one `*` that stands for any text. */
class OriginSet {
  readonly acceptsAll: boolean
  readonly #exact = new Set<string>()
  readonly #patterns: { start: string; end: string }[] = []

  constructor(origins: readonly string[]) {
    this.acceptsAll = origins.length === 0 || origins.includes('*')
    for (const origin of origins.map((text) => text.toLowerCase())) {
      if (origin === '*') continue
      const star = origin.indexOf('*')
      if (star < 0) this.#exact.add(origin)
      else this.#patterns.push({ start: origin.slice(0, star), end: origin.slice(star + 1) })
    }
  }

  accepts(origin: string): boolean {
    return this.acceptsAll ? origin !== '' : this.lists(origin)
  }

  lists(origin: string): boolean {
    const lower = origin.toLowerCase()
    return this.#exact.has(lower) || this.#patterns.some((pattern) => matches(lower, pattern))
  }
}

function matches(text: string, { start, end }: { start: string; end: string }): boolean {
  return text.length >= start.length + end.length && text.startsWith(start) && text.endsWith(end)
}
