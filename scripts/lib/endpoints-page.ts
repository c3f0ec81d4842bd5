/** The subset of JSON Schema that the OpenAPI document uses. */
interface Schema {
  readonly $ref?: string
  readonly description?: string
  readonly type?: string | readonly string[]
  readonly format?: string
  readonly const?: unknown
  readonly enum?: readonly unknown[]
  readonly items?: Schema
  readonly properties?: Readonly<Record<string, Schema>>
  readonly required?: readonly string[]
  readonly additionalProperties?: Schema | boolean
  readonly anyOf?: readonly Schema[]
  readonly oneOf?: readonly Schema[]
}

/** A request body or a response. */
interface Message {
  readonly description: string
  readonly content?: Readonly<Record<string, { readonly schema: Schema; readonly 'x-oai-itemSchema'?: Schema }>>
  readonly headers?: Readonly<Record<string, { readonly description: string }>>
}

interface Parameter {
  readonly name: string
  readonly in: 'path' | 'query' | 'header'
  readonly description: string
  readonly schema: Schema
}

interface Operation {
  readonly summary: string
  /** The required permission. Absent for a public endpoint. */
  readonly description?: string
  readonly parameters: readonly Parameter[]
  readonly requestBody?: Message
  readonly responses: Readonly<Record<string, Message>>
}

interface OpenApi {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> }
}

/** Sections of the page. A path belongs to the first section that matches it. */
const SECTIONS = Object.entries({
  Pins: /^\/(pins|allocations|replacements)/,
  Content: /^\/(add|content|ipfs)/,
  Peers: /^\/(id|version|peers)/,
  'Repair and rebalancing': /^\/(repair|rebalance|retained)/,
  'Erasure coding': /^\/(erasure|ec)/,
  'Health and monitoring': /^\/(health|overview|safety|monitor|events|logs)/,
  'Users and tokens': /^\/(whoami|users|token|oidc|requests|records)/,
  Administration: /^/
})

/** Statuses that the heading describes once for all endpoints. */
const COMMON_STATUSES = ['401', '403', '429']

const HEADING = `# REST API endpoints

<!-- Generated from the OpenAPI document by npm run site. Do not edit. -->

This reference lists every endpoint of the REST API and the [schemas](#schemas) of its requests and responses. Each peer
serves the same information at \`/openapi.json\`. For authentication, pagination and streaming, see
[REST API conventions](rest-api.md). For permissions, see [Roles, tokens and audit log](access.md).

In addition to the listed responses, an endpoint can return 401 for missing or invalid credentials, 403 for a forbidden
request, and 429 after too many failed logins. All errors use the same [response body](rest-api.md#status-codes).`

/** The reference page of the REST endpoints. */
export async function endpointsPage(): Promise<string> {
  // Imported late, because the package contains the generated schema descriptions.
  const { restOpenApi, restRoutes } = await import('@ipfs-cluster/http')
  // No request is served, so the routes need no event feed.
  const routes = restRoutes(undefined as never)
  const { paths, components } = restOpenApi(routes) as unknown as OpenApi
  const bySection = Map.groupBy(sorted(paths), ([path]) => SECTIONS.find(([, pattern]) => pattern.test(path))?.[0])
  const endpoints = SECTIONS.flatMap(([title]) => [
    `## ${title}`,
    ...(bySection.get(title) ?? []).flatMap(([path, operations]) =>
      Object.entries(operations).flatMap(([method, operation]) => [
        `### \`${method.toUpperCase()} ${path}\``,
        ...operationBlocks(operation)
      ])
    )
  ])
  const schemas = sorted(components.schemas).flatMap(([name, schema]) => [`### ${name}`, ...schemaBlocks(schema)])
  return `${[HEADING, ...endpoints, '## Schemas', ...schemas].filter((block) => block !== '').join('\n\n')}\n`
}

function operationBlocks({
  summary,
  description: access = 'Requires no credentials.',
  parameters,
  requestBody,
  responses
}: Operation): string[] {
  const rows = Object.entries(responses)
    .filter(([status]) => !COMMON_STATUSES.includes(status))
    .map(([status, response]) => [
      status,
      Number(status) < 400 ? messageText(response) : sentence(response.description)
    ])
  const headers = Object.values(responses)
    .flatMap((response) => Object.entries(response.headers ?? {}))
    .filter(([name]) => name !== 'X-Stream-Error')
  const [contentType] = Object.keys(requestBody?.content ?? {})
  return [
    sentence(summary),
    access,
    table('Path parameter', parameters.filter((each) => each.in === 'path').map(parameterRow)),
    table('Query parameter', parameters.filter((each) => each.in === 'query').map(parameterRow)),
    table('Request header', parameters.filter((each) => each.in === 'header').map(parameterRow)),
    requestBody === undefined ? '' : `**Request body** (\`${contentType}\`): ${messageText(requestBody)}`,
    table('Status', rows),
    table(
      'Response header',
      [...new Map(headers)].map(([name, { description }]) => [code(name), sentence(description)])
    )
  ]
}

function parameterRow({ name, description, schema }: Parameter): string[] {
  // OpenAPI models a family of parameters, such as `meta-<key>`, as an object.
  const type = schema.type === 'object' ? 'string' : typeOf(schema)
  return [`${code(name)} (${type})`, `${sentence(description)}${valuesOf(schema)}`]
}

function messageText({ description, content = {} }: Message): string {
  const type = typeOf({ anyOf: Object.values(content).map((each) => each['x-oai-itemSchema'] ?? each.schema) })
  return `${sentence(description)}${type === '' || type === 'object' ? '' : ` Schema: ${type}.`}`
}

function schemaBlocks(schema: Schema): string[] {
  const { description = '', properties, required = [], oneOf } = schema
  if (oneOf?.every(({ $ref }) => $ref !== undefined) === true) {
    return [sentence(description), oneOf.map((each) => `- ${typeOf(each)} for ${each.description}`).join('\n')]
  }
  if (oneOf !== undefined) return [sentence(description), ...oneOf.flatMap(schemaBlocks)]
  if (properties === undefined) return [sentence(description), `Type: ${typeOf(schema)}.${valuesOf(schema)}`]
  const fields = Object.entries(properties).map(([key, field]) => {
    const type = `${typeOf(field)}${required.includes(key) ? '' : ', optional'}`
    const text = field.description ?? ''
    // A description that contains a list explains the values itself.
    const details = text.includes('\n') ? text.replaceAll('\n', '\n  ') : `${sentence(text)}${valuesOf(field)}`.trim()
    return `- ${code(key)} (${type})${details === '' ? '' : `: ${details}`}`
  })
  return [sentence(description), fields.join('\n')]
}

function typeOf(schema: Schema): string {
  const { $ref, type, format, items, additionalProperties } = schema
  const name = $ref?.split('/').at(-1)
  if (name !== undefined) return `[${name}](#${name.toLowerCase()})`
  if (schema.const !== undefined) return code(schema.const)
  const variants =
    typeof type === 'object' ? type.map((each) => ({ ...schema, type: each })) : (schema.anyOf ?? schema.oneOf)
  if (variants !== undefined) return [...new Set(variants.flatMap((each) => typeOf(each).split(' or ')))].join(' or ')
  if (type === 'array' && items !== undefined) return `list of ${typeOf(items)}`
  if (type === 'object' && typeof additionalProperties === 'object') return `map of ${typeOf(additionalProperties)}`
  if (format === 'binary') return 'bytes'
  if (type === 'string' && format === 'date-time') return 'timestamp'
  return String(type ?? (schema.enum === undefined ? 'any' : 'string'))
}

function valuesOf({ enum: values, items, additionalProperties, anyOf }: Schema): string {
  if (values !== undefined) return ` Possible values are ${values.map(code).join(', ')}.`
  const inner = items ?? anyOf?.[0] ?? additionalProperties
  return typeof inner === 'object' ? valuesOf(inner) : ''
}

function table(title: string, rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return ''
  return [[title, 'Description'], ['---', '---'], ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`)
    .join('\n')
}

function sentence(text: string): string {
  return text === '' || text.endsWith('.') ? text : `${text}.`
}

function code(value: unknown): string {
  return `\`${typeof value === 'string' && value !== '' ? value : JSON.stringify(value)}\``
}

function sorted<T>(record: Readonly<Record<string, T>>): [string, T][] {
  return Object.entries(record).sort(([a], [b]) => (a < b ? -1 : 1))
}
