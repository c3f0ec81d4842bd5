import type { JsonType, Permission, QueryParams } from '@ipfs-cluster/api'
import type { HttpRequest } from './request.ts'
import type { HeaderList, Reply } from '../reply/reply.ts'

/** Media type of a stream with one JSON document on each line. */
export const NDJSON = 'application/x-ndjson'

export type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'

/** Type of a parameter. `openapi/document.ts` defines the schema of each type. */
export type ParameterType = 'string' | 'integer' | 'boolean' | 'cid' | 'peer-id' | 'multiaddr' | 'time' | 'duration'

/** Documentation of a parameter. */
export interface Parameter {
  readonly name: string
  readonly type: ParameterType
  readonly doc: string
  /** Value that applies if the parameter is absent. */
  readonly default?: string | number | boolean
  /** Makes generated clients always send the parameter, with this value unless their caller sets another. */
  readonly preset?: boolean
  /** True if a request without the parameter fails. @default false */
  readonly isRequired?: boolean
  /** Name of another parameter that must be present. Without it, this parameter is rejected. @default none */
  readonly requires?: string
  /** True for a parameter of the Go release, which keeps its lenient syntax. @default false */
  readonly isGo?: boolean
  /** Effect of an empty value. @default an empty value is refused, unless `isGo` is set */
  readonly empty?: string
  /** Allowed values. @default any */
  readonly choices?: readonly string[]
  /** True for several values separated by commas. */
  readonly list?: boolean
  /** Smallest and largest allowed number. */
  readonly range?: readonly [minimum: number, maximum: number]
}

/** Placeholder in a path. */
export interface PathParameter<T> extends Omit<Parameter, 'name'> {
  /** @throws ClusterError for a malformed value */
  read(text: string): T
}

/** Query parameters that are read as one value. */
export interface QueryGroup<T> {
  readonly parameters: readonly Parameter[]
  /** @throws ClusterError for a malformed value */
  read(query: QueryParams): T
}

/** Documentation of a successful response. */
export interface ResponseDoc {
  readonly status: number
  readonly doc: string
  /** Type of the document, or of each line. @default no body */
  readonly type?: JsonType
  /** `lines`: a document on each line, and the trailer `X-Stream-Error`. @default document */
  readonly form?: 'document' | 'list' | 'map' | 'lines'
  /** @default `application/json`; for lines, `application/x-ndjson` */
  readonly contentType?: string | readonly string[]
  /** Response headers for clients, with their meaning. */
  readonly headers?: Readonly<Record<string, string>>
}

/** Documentation of a request body. */
export interface BodyDoc {
  readonly contentType: string
  readonly doc: string
  /** Type of the document, of each line, or of the form. */
  readonly type: JsonType
  /** True if the request may have no body. */
  readonly optional?: boolean
}

/** Documentation of a route, from which `openapi.json` is generated. */
export interface RouteDoc {
  /** Unique operation ID. */
  readonly name: string
  readonly method: Method
  /** Path with placeholders, `/pins/{cid}`. `{path...}` at the end matches the rest of the path. */
  readonly path: string
  readonly summary: string
  readonly body?: BodyDoc
  /** Request headers that the handler reads, with their meaning. */
  readonly requestHeaders?: Readonly<Record<string, string>>
  readonly responses: readonly ResponseDoc[]
  /** Permission that a caller needs. A public route needs no credentials. */
  readonly access: Permission | 'public'
  /** True if the body is a form with the token, because the client cannot set headers. @default false */
  readonly hasFormToken?: boolean
  /**
   * True for routes that the Go release lacks. Pages of other origins can use these routes only if they are listed by
   * name.
   */
  readonly isExtension?: boolean
  /**
   * True for uploads, downloads and listings, whose concurrency is limited for each caller.
   *
   * @default true for a stream of lines
   */
  readonly isBulk?: boolean
  /** True if a GET route also serves HEAD, without the body. */
  readonly supportsHead?: boolean
  /** Headers of all responses, including errors. */
  readonly headers?: HeaderList
  /** Causes of error responses by status. */
  readonly errors: Readonly<Record<number, string>>
}

/** A route. `C` is the context that its handler works on. */
export interface Route<C> extends RouteDoc {
  readonly pathParameters: readonly Parameter[]
  readonly queryParameters: readonly Parameter[]
  handle(context: C, request: HttpRequest): Reply | Promise<Reply>
}

type PathParameters = Readonly<Record<string, PathParameter<unknown>>>
type QueryGroups = Readonly<Record<string, QueryGroup<unknown>>>
type PathValues<P> = { readonly [K in keyof P]: P[K] extends PathParameter<infer T> ? T : never }
type QueryValues<Q> = { readonly [K in keyof Q]: Q[K] extends QueryGroup<infer T> ? T : never }

/** Definition of a route. Its handler gets the values of `params` and `query`, which are read in this order. */
export interface RouteDefinition<C, P extends PathParameters, Q extends QueryGroups> extends RouteDoc {
  readonly params?: P
  readonly query?: Q
  handle(context: C, values: PathValues<P> & QueryValues<Q>, request: HttpRequest): Reply | Promise<Reply>
}

/**
 * Makes a route from its definition. Malformed parameters are refused with status 400 before the handler is called.
 *
 * @example
 * const version = route<Cluster>()({
 *   name: 'version', method: 'GET', path: '/version', access: 'identity', summary: 'Shows the version of the peer',
 *   responses: [{ status: 200, doc: 'The version', type: Version }], errors: {},
 *   handle: (cluster) => document(Version.toText({ version: cluster.local.version() }))
 * })
 */
export function route<C>(): <
  const P extends PathParameters = Record<never, never>,
  const Q extends QueryGroups = Record<never, never>
>(
  definition: RouteDefinition<C, P, Q>
) => Route<C> {
  return (definition) => {
    const params: PathParameters = definition.params ?? {}
    const query: QueryGroups = definition.query ?? {}
    const paramEntries = Object.entries(params)
    const queryEntries = Object.entries(query)
    const hasLines = definition.responses.some(({ form }) => form === 'lines')
    // The Go release labels lines as JSON, which validators and generated clients cannot parse, so added routes and
    // clients that accept NDJSON get that type.
    const usesNdjson = ({ raw }: HttpRequest): boolean =>
      definition.isExtension === true || (hasLines && raw.headers.accept?.includes(NDJSON) === true)
    return {
      isBulk: hasLines,
      ...definition,
      pathParameters: paramEntries.map(([name, parameter]) => ({ ...parameter, name })),
      queryParameters: queryEntries.flatMap(([, group]) => group.parameters),
      async handle(context, request) {
        const values: Record<string, unknown> = {}
        for (const [name, parameter] of paramEntries) values[name] = parameter.read(request.params[name] ?? '')
        for (const [name, group] of queryEntries) values[name] = group.read(request.query)
        const reply = await definition.handle(context, values as Parameters<typeof definition.handle>[1], request)
        return reply.kind === 'lines' && usesNdjson(request)
          ? { contentType: NDJSON, ownContentType: true, ...reply }
          : reply
      }
    }
  }
}

/**
 * A boolean query parameter. Only the exact text `true` sets it. `checkQuery` rejects values other than `true` and
 * `false`, except in parameters of the Go release.
 */
export function flag(name: string, doc: string, options: Pick<Parameter, 'isGo'> = {}): QueryGroup<boolean> {
  return {
    parameters: [{ name, type: 'boolean', default: false, doc, ...options }],
    read: (query) => query.get(name) === 'true'
  }
}

/** A query parameter with the type and syntax of a path parameter. Its value is `undefined` if it is absent. */
export function optional<T>(name: string, parameter: PathParameter<T>, doc: string): QueryGroup<T | undefined> {
  return {
    parameters: [{ name, type: parameter.type, doc }],
    read: (query) => {
      const text = query.get(name) ?? undefined
      return text === undefined ? undefined : parameter.read(text)
    }
  }
}
