import { PEER } from '@ipfs-cluster/testing/http/fake-cluster'
import type { RawResponse, RawRequest } from '@ipfs-cluster/testing/http/raw-client'
import { Ajv2020 } from 'ajv/dist/2020.js'
import type { ValidateFunction } from 'ajv/dist/2020.js'
import addFormats from 'ajv-formats'
import * as fc from 'fast-check'

export const HELLO = 'bafkqabtimvwgy3yk'
export const NDJSON = 'application/x-ndjson'
const BOUNDARY = 'b0undary'

interface MediaType {
  schema: object
  'x-oai-itemSchema'?: object
}

interface Described {
  operationId: string
  parameters: {
    name: string
    in: 'path' | 'query' | 'header'
    required?: boolean
    schema: { enum?: string[]; type?: string; items?: { enum?: string[] } }
  }[]
  requestBody?: { content: Record<string, MediaType> }
  responses: Record<string, { content?: Record<string, MediaType> }>
}

export interface Operation extends Described {
  method: string
  path: string
}

export interface ApiDocument {
  openapi: string
  paths: Record<string, Record<string, Described>>
  components: object
}

type Ask = (request: RawRequest) => Promise<RawResponse>

/** An API with an OpenAPI document, and random requests to check it. */
export class DescribedApi {
  readonly document: ApiDocument
  readonly operations: readonly Operation[]
  readonly #ask: Ask
  readonly #ajv = new Ajv2020({ strict: false })
  readonly #validators = new Map<object, ValidateFunction>()

  private constructor(document: ApiDocument, ask: Ask) {
    this.document = document
    this.#ask = ask
    this.operations = Object.entries(document.paths).flatMap(([path, methods]) =>
      Object.entries(methods).map(([method, described]) => ({ ...described, method: method.toUpperCase(), path }))
    )
    addFormats.default(this.#ajv)
    this.#ajv.addSchema({ $id: 'https://api.test/openapi.json', components: document.components })
  }

  static async read(ask: Ask): Promise<DescribedApi> {
    const response = await ask({ path: '/openapi.json' })
    return new DescribedApi(JSON.parse(response.body) as ApiDocument, ask)
  }

  /**
   * Sends valid and invalid requests for an operation.
   *
   * @throws Error if a response does not match the document
   */
  async tryOut(operation: Operation, { runs, mayFail }: { runs: number; mayFail: boolean }): Promise<void> {
    await fc.assert(
      fc.property(requestFor(operation), async (request) => {
        const response = await this.#ask(request)
        // Some random paths are redirected, or belong to another route.
        const isMoved = [307, 308, 404, 405].includes(response.status)
        if (isMoved && operation.responses[String(response.status)] === undefined) return
        this.#check(operation, request, response, mayFail)
      }),
      { numRuns: runs }
    )
  }

  #check(operation: Operation, request: RawRequest, response: RawResponse, mayFail: boolean): void {
    const details = JSON.stringify({ request, status: response.status, body: response.body.slice(0, 500) })
    const expected = operation.responses[String(response.status)]
    // A 500 is a bug unless the peer may fail.
    if (response.status >= 500 && !mayFail) throw new Error(`it failed: ${details}`)
    if (expected === undefined) throw new Error(`status is not documented: ${details}`)
    const { content } = expected
    if (content === undefined) {
      if (response.body !== '') throw new Error(`there should be no body: ${details}`)
      return
    }
    const given = response.headers.find(([name]) => name === 'Content-Type')?.[1] ?? ''
    const described = content[given]
    // Stored content has no schema.
    const isBytes = given === 'application/x-tar' || given === 'application/octet-stream'
    if (described === undefined ? content['*/*'] !== undefined : isBytes) return
    // Neither has a .deny file.
    if (given === 'text/plain' && described !== undefined) return
    if (described === undefined) throw new Error(`undocumented content type ${given}: ${details}`)
    // A stream of one line would pass as a document.
    if (isLines(response) && response.status === 200 && given !== NDJSON) throw new Error(`not a document: ${details}`)
    const item = described['x-oai-itemSchema']
    const documents = item === undefined ? [response.body] : response.body.split('\n').filter((line) => line !== '')
    const validate = this.#validatorOf(item ?? described.schema)
    for (const text of documents) {
      const value: unknown = JSON.parse(text)
      if (!validate(value)) throw new Error(`${JSON.stringify(validate.errors)}: ${details}`)
    }
  }

  /** Compiles a schema, with references that resolve in the document. */
  #validatorOf(schema: object): ValidateFunction {
    const known = this.#validators.get(schema)
    if (known !== undefined) return known
    const text = JSON.stringify(schema).replaceAll('"#/components', '"https://api.test/openapi.json#/components')
    const validator = this.#ajv.compile(JSON.parse(text) as object)
    this.#validators.set(schema, validator)
    return validator
  }
}

function isLines({ headers }: RawResponse): boolean {
  return headers.some(([name, value]) => name === 'Trailer' && value === 'X-Stream-Error')
}

const anyText = fc.oneof(
  fc.string({ unit: 'grapheme', maxLength: 30 }),
  fc.constantFrom(
    '',
    HELLO,
    PEER,
    '0',
    '-1',
    '99999999999999999999',
    '1h',
    'true',
    '../..',
    '%00',
    'a/b',
    '\u0000',
    'é'
  )
)

function valueOf({ name, schema }: Described['parameters'][number]): fc.Arbitrary<string> {
  const choices = schema.enum ?? schema.items?.enum
  const usual = name === 'cid' || name === 'cids' ? HELLO : name === 'peer' ? PEER : '5'
  const texts = [anyText, fc.constant(usual)]
  return choices === undefined ? fc.oneof(...texts) : fc.oneof(...texts, fc.constantFrom(...choices))
}

const anyJson = fc.json({ maxDepth: 3 })

function bodyOf({
  requestBody
}: Operation): fc.Arbitrary<{ body: string | Uint8Array; headers: Record<string, string> }> {
  const [type] = Object.keys(requestBody?.content ?? {})
  if (type === undefined) return fc.constant({ body: '', headers: {} })
  const documents = fc.oneof(
    anyJson,
    fc.constantFrom(`{"cid":"${HELLO}"}`, `{"peer_id":"${PEER}"}`, '{"moves":[]}'),
    anyJson.map((value) => `{"cid":"${HELLO}","metadata":${value}}`)
  )
  const texts = fc.oneof(
    fc.array(documents, { maxLength: 4 }).map((lines) => lines.join('\n')),
    fc.string()
  )
  const parts = fc.array(fc.tuple(anyText, anyText), { maxLength: 3 }).map((files) => {
    const encoded = files.map(([name, content]) => {
      const head = `Content-Disposition: form-data; name="file"; filename="${encodeURIComponent(name)}"`
      return `--${BOUNDARY}\r\n${head}\r\nContent-Type: application/octet-stream\r\n\r\n${content}\r\n`
    })
    return `${encoded.join('')}--${BOUNDARY}--\r\n`
  })
  const isMultipart = type.startsWith('multipart')
  return fc.oneof(isMultipart ? parts : texts, fc.uint8Array({ maxLength: 200 })).map((body) => ({
    body,
    headers: { 'Content-Type': isMultipart ? `${type}; boundary=${BOUNDARY}` : type }
  }))
}

function requestFor(operation: Operation): fc.Arbitrary<RawRequest> {
  const inPath = operation.parameters.filter((each) => each.in === 'path')
  const inQuery = operation.parameters.filter((each) => each.in === 'query')
  const segments = fc.record(Object.fromEntries(inPath.map((each) => [each.name, valueOf(each)])))
  const query = fc.record(Object.fromEntries(inQuery.map((each) => [each.name, fc.option(valueOf(each))])))
  return fc.record({ segments, query, sent: bodyOf(operation) }).map(({ segments: given, query: asked, sent }) => {
    const path = operation.path.replace(/\{(\w+)\}/g, (_all, name: string) => encodeURIComponent(given[name] || 'x'))
    const pairs = Object.entries(asked).filter((pair): pair is [string, string] => pair[1] !== null)
    const text = pairs.map(([name, value]) => `${encodeURIComponent(name)}=${encodeURIComponent(value)}`).join('&')
    const headers = { ...sent.headers, Accept: `application/json, ${NDJSON}` }
    return { method: operation.method, path: text === '' ? path : `${path}?${text}`, ...sent, headers }
  })
}
