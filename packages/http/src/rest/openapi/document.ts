import { EMPTY_KEYWORD, ERROR_CODE_HEADER, ErrorBody, FRAMED_STREAM_TYPE, PERMISSIONS } from '@ipfs-cluster/api'
import type { DefineSchema, JsonObject, JsonValue } from '@ipfs-cluster/api'
import { NDJSON } from '../../routing/route.ts'
import type { ResponseDoc, BodyDoc, Parameter, ParameterType, RouteDoc } from '../../routing/route.ts'
import { DESCRIPTIONS } from './descriptions.generated.ts'

/** Documentation of a route with its parameters. */
export interface DescribedRoute extends RouteDoc {
  readonly pathParameters: readonly Parameter[]
  readonly queryParameters: readonly Parameter[]
}

export interface OpenApiInfo {
  readonly title: string
  readonly version: string
  readonly description: string
}

const JSON_TYPE = 'application/json'
const STREAM_TYPES = [NDJSON, 'text/event-stream']
const STREAM_ERROR =
  'Trailer that contains the error message if the stream is incomplete. If your client cannot read trailers, ' +
  `send \`Accept: ${FRAMED_STREAM_TYPE}\` to receive errors in the response body`

/** Errors that any request with parameters can return on a route that the Go release lacks. */
const READ_ERRORS = { 400: 'A parameter is empty or invalid' }

/** Errors that any change can return on a route that the Go release lacks. */
const CHANGE_ERRORS = {
  400: 'The request is invalid, or this peer does not support it',
  409: 'The request conflicts with the state of the cluster, for example because there are too few peers'
}

const TYPES: Readonly<Record<ParameterType, JsonObject>> = {
  string: { type: 'string' },
  integer: { type: 'integer', format: 'int64' },
  boolean: { type: 'boolean' },
  cid: { type: 'string' },
  'peer-id': { type: 'string' },
  multiaddr: { type: 'string' },
  time: { type: 'string', format: 'date-time' },
  duration: { type: 'string', examples: ['1h30m'] }
}

/** Generates the OpenAPI 3.1 document of an API from its routes and the types that they use. */
export function openApiDocument(info: OpenApiInfo, routes: readonly DescribedRoute[]): JsonObject {
  const schemas: Record<string, JsonObject> = {}
  const define: DefineSchema = (name, schema) => {
    schemas[name] ??= described(name, schema)
    return { $ref: `#/components/schemas/${name}` }
  }
  const paths: Record<string, Record<string, JsonValue>> = {}
  for (const route of routes) {
    const operations = (paths[pathOf(route)] ??= {})
    operations[route.method.toLowerCase()] = operation(route, define)
  }
  return {
    openapi: '3.1.0',
    info: { ...info },
    // The API serves this document itself, so `/` is correct there. Copies of the document need an absolute address.
    servers: [
      { url: '/', description: 'The peer that serves this document' },
      { url: 'http://127.0.0.1:9094', description: 'A peer on this machine with the default configuration' }
    ],
    paths,
    security: [{ basic: [] }, { bearer: [] }, {}],
    components: {
      schemas,
      securitySchemes: { basic: { type: 'http', scheme: 'basic' }, bearer: { type: 'http', scheme: 'bearer' } }
    }
  }
}

/** Adds the docstrings of a type and of its members to its schema. */
function described(path: string, schema: JsonObject): JsonObject {
  const description = DESCRIPTIONS[path]
  const members = Object.entries((schema['properties'] ?? {}) as Record<string, JsonObject>)
  const properties = Object.fromEntries(members.map(([key, member]) => [key, described(`${path}.${key}`, member)]))
  return { ...(description !== undefined && { description }), ...schema, ...(members.length > 0 && { properties }) }
}

/** Converts a route path to OpenAPI, which has no placeholder for several segments. */
function pathOf({ path }: RouteDoc): string {
  return path.replace('...}', '}')
}

function operation(route: DescribedRoute, define: DefineSchema): JsonObject {
  const { name, summary, body, responses, errors, access } = route
  const isOpen = access === 'public'
  const allErrors = {
    ...(route.isExtension === true && route.pathParameters.length + route.queryParameters.length > 0 && READ_ERRORS),
    ...(route.isExtension === true && route.method !== 'GET' && CHANGE_ERRORS),
    ...((body !== undefined || route.method === 'POST') && { 413: 'The input exceeds a limit on its size' }),
    ...errors,
    ...(!isOpen && {
      401: errors[401] ?? 'The credentials are missing or invalid',
      429: 'Too many logins have failed, or the caller exceeds a limit on rate or memory',
      503: errors[503] ?? 'The peer is not ready, or cannot verify tokens because it lacks records'
    }),
    403:
      errors[403] ?? 'The caller lacks the permission or exceeds a quota, or the origin of the request is not allowed'
  }
  return {
    operationId: name,
    summary,
    'x-access': access,
    ...(isOpen
      ? { security: [{}] }
      : { description: `Requires the permission \`${access}\`. Roles: ${PERMISSIONS[access].join(', ')}.` }),
    parameters: [
      ...route.pathParameters.map((each) => ({
        ...parameter(each, { allowsEmpty: false }),
        in: 'path',
        required: true
      })),
      ...route.queryParameters.map((each) => queryParameter(each)),
      ...Object.entries(route.requestHeaders ?? {}).map(([header, doc]) => ({
        ...parameter({ name: header, type: 'string', doc }),
        in: 'header'
      }))
    ],
    ...(body !== undefined && { requestBody: requestBody(body, define) }),
    responses: {
      ...successes(responses, define),
      ...Object.fromEntries(Object.entries(allErrors).map(([status, doc]) => [status, failure(doc, define)]))
    }
  }
}

/**
 * Describes a parameter. A default appears only in the description, because generated clients send the `default` of a
 * schema with every request. That differs from an absent parameter: it would override `cid-version=1` with
 * `raw-leaves=false`, or a policy with `redundancy=none`.
 */
function parameter(
  { name, type, doc, choices, list, range, default: absent, preset, isRequired }: Parameter,
  { allowsEmpty = true } = {}
): JsonObject {
  const isText = TYPES[type]['type'] === 'string' && choices === undefined
  const limits = {
    ...(range && { minimum: range[0], maximum: range[1] }),
    ...(isText && !allowsEmpty && { minLength: 1 })
  }
  const item = { ...TYPES[type], ...limits, ...(choices !== undefined && { enum: choices }) }
  const schema = list === true ? { type: 'array', items: item, ...(!allowsEmpty && { minItems: 1 }) } : item
  return {
    name,
    description: absent === undefined ? doc : `${doc}. Default: \`${absent === '' ? '""' : absent}\``,
    ...(isRequired && { required: true }),
    ...(preset === undefined ? { schema } : { required: true, schema: { ...schema, default: preset } })
  }
}

/** Parameters with a common prefix, such as `meta-<key>`, are an object in OpenAPI. */
function queryParameter(each: Parameter): JsonObject {
  const allowsEmpty = each.isGo === true || each.empty !== undefined
  const description = {
    ...parameter(each, { allowsEmpty }),
    ...(each.empty !== undefined && { [EMPTY_KEYWORD]: each.empty }),
    in: 'query'
  }
  if (!each.name.endsWith('<key>'))
    return { ...description, ...(each.list === true && { style: 'form', explode: false }) }
  const pattern = `^${each.name.slice(0, -'<key>'.length)}.+`
  const value = { type: 'string', ...(!allowsEmpty && { minLength: 1 }) }
  const schema = { type: 'object', patternProperties: { [pattern]: value }, additionalProperties: false }
  return { ...description, style: 'form', explode: true, schema }
}

function requestBody({ contentType, doc, type, optional = false }: BodyDoc, define: DefineSchema): JsonObject {
  const schema = type.schema(define)
  return {
    description: doc,
    required: !optional,
    content: { [contentType]: mediaType(contentType, schema) }
  }
}

/**
 * In OpenAPI 3.1, `schema` describes the whole body, so a client would parse a stream as one document. The schema of
 * each line is in an extension, because `itemSchema` requires version 3.2.
 */
function mediaType(contentType: string, schema: JsonObject): JsonObject {
  if (!STREAM_TYPES.includes(contentType)) return { schema }
  return { schema: { type: 'string', ...(contentType === NDJSON && { format: 'binary' }) }, 'x-oai-itemSchema': schema }
}

/** Groups the responses by status. OpenAPI allows one response for each status, which can list several forms. */
function successes(responses: readonly ResponseDoc[], define: DefineSchema): Record<string, JsonValue> {
  const byStatus = Map.groupBy(responses, ({ status }) => status)
  return Object.fromEntries([...byStatus].map(([status, group]) => [String(status), success(group, define)]))
}

function success(group: readonly ResponseDoc[], define: DefineSchema): JsonObject {
  const headers = Object.assign({}, ...group.map(headersOf)) as Record<string, string>
  const content = contentOf(group, define)
  return {
    description: group.map(({ doc }) => doc).join('. '),
    ...(Object.keys(headers).length > 0 && {
      headers: Object.fromEntries(
        Object.entries(headers).map(([name, description]) => [name, { description, schema: { type: 'string' } }])
      )
    }),
    ...(content !== undefined && { content })
  }
}

function headersOf({ form, headers }: ResponseDoc): Readonly<Record<string, string>> {
  return { ...headers, ...(form === 'lines' && { 'X-Stream-Error': STREAM_ERROR }) }
}

function contentOf(group: readonly ResponseDoc[], define: DefineSchema): JsonObject | undefined {
  const typed = group.filter(({ type }) => type !== undefined)
  if (typed.length === 0) return undefined
  const variants = typed.flatMap((doc) =>
    [doc.contentType ?? (doc.form === 'lines' ? NDJSON : JSON_TYPE)].flat().map((type) => ({ type, doc }))
  )
  const byType = Map.groupBy(variants, ({ type }) => type)
  return Object.fromEntries(
    [...byType].map(([type, responses]) => [
      type,
      mediaType(type, anyOf(responses.map(({ doc }) => schemaOf(doc, define))))
    ])
  )
}

function anyOf(schemas: readonly JsonObject[]): JsonObject {
  return schemas.length === 1 ? (schemas[0] ?? {}) : { anyOf: schemas }
}

/** Returns the schema of a response. For a stream, the schema describes each line. */
function schemaOf({ type, form }: ResponseDoc, define: DefineSchema): JsonObject {
  const schema = type?.schema(define) ?? {}
  switch (form) {
    case 'list':
      return { type: 'array', items: schema }
    case 'map':
      return { type: 'object', additionalProperties: schema }
    case 'lines':
    case 'document':
    case undefined:
      return schema
  }
}

function failure(description: string, define: DefineSchema): JsonObject {
  const headers = { [ERROR_CODE_HEADER]: { description: 'Stable code of the error', schema: { type: 'string' } } }
  return { description, headers, content: { [JSON_TYPE]: { schema: ErrorBody.schema(define) } } }
}
