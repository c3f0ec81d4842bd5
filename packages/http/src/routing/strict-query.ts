/**
 * Refuses a query that a route would misread (docs/reference/rest-api.md#data-formats). The Go release ignores unknown
 * parameters and malformed values, which would turn a misspelled dry run into a change.
 */
import { ClusterError, META_PREFIX, parseQuery, quote } from '@ipfs-cluster/api'
import type { Parameter, ParameterType, Route } from './route.ts'

/** Matches the spellings of the name of a dry run. */
export const DRY_RUN = /^dry[-_]?run\b/i

/** The query parameters of the Go release, which keep its lenient syntax on its routes. */
const GO_PARAMETERS: ReadonlySet<string> = new Set(
  `local filter cids name mode replication replication-min replication-max shard-size user-allocations expire-at expire-in
  meta-<key> meta-policy pin-update origins stream-channels format layout chunker hash cid-version raw-leaves
  wrap-with-directory recursive hidden progress shard nocopy no-pin`.split(/\s+/)
)

/** The syntax of the types whose readers would otherwise treat a malformed value as absent. */
const SYNTAX: Partial<Record<ParameterType, { pattern: RegExp; advice: string }>> = {
  boolean: { pattern: /^(true|false)$/, advice: 'Use true or false' },
  integer: { pattern: /^[+-]?\d+$/, advice: 'Use an integer' },
  cid: { pattern: /./, advice: 'Use a CID' },
  duration: { pattern: /./, advice: 'Use a duration, such as 1h' }
}

type QueriedRoute = Pick<Route<unknown>, 'method' | 'isExtension' | 'queryParameters'>

/** A pair of a query, as the client has sent it. */
interface Pair {
  readonly name: string
  /** Undefined if the parser of the Go release drops the pair. */
  readonly value: string | undefined
}

/**
 * @param url - the target of the request
 * @throws ClusterError `ERR_BAD_REQUEST` if a checked parameter is unknown, repeated or invalid, or lacks a parameter
 *   that it requires
 */
export function checkQuery({ method, isExtension = false, queryParameters }: QueriedRoute, url: string): void {
  const start = url.indexOf('?')
  const isChange = method !== 'GET'
  // Reads on routes that the Go release lacks are not checked: they change nothing, and proxies and browsers add their
  // own parameters to them.
  if (start < 0 || (isExtension && !isChange)) return
  const seen = new Set<string>()
  const pairs = [...pairsOf(url.slice(start + 1))]
  for (const { name, value } of pairs) {
    const parameter = queryParameters.find((each) => isNamed(each, name))
    if (parameter === undefined) {
      if (isChange && DRY_RUN.test(name) && (isExtension || value !== 'false'))
        throw refusal(
          `this endpoint has no parameter ${quote(name)}, so nothing was changed. Omit it to make the change`
        )
      if (isExtension) throw refusal(`unknown parameter ${quote(name)}. ${adviceFor(queryParameters)}`)
    } else if (isExtension || !GO_PARAMETERS.has(parameter.name)) {
      if (seen.has(name)) throw refusal(`the parameter ${name} is repeated. Pass it once`)
      checkValue(parameter, name, value)
      const { requires } = parameter
      if (requires !== undefined && !pairs.some((pair) => pair.name === requires))
        throw refusal(`the parameter ${name} requires ${requires}. Add that, or omit both`)
    }
    seen.add(name)
  }
}

function checkValue(
  { type, list = false, isNonEmpty = false }: Parameter,
  name: string,
  value: string | undefined
): void {
  if (value === undefined) throw refusal(`the parameter ${quote(name)} is not encoded correctly. Escape "%" and ";"`)
  if (isNonEmpty && value === '') throw refusal(`the parameter ${name} is empty. Give it a value, or omit it`)
  const syntax = list ? undefined : SYNTAX[type]
  if (syntax?.pattern.test(value) === false)
    throw refusal(`parameter ${name} invalid: ${quote(value)}. ${syntax.advice}`)
}

function* pairsOf(query: string): Generator<Pair> {
  for (const text of query.split('&').filter(Boolean)) {
    const [parsed] = parseQuery(text)
    if (parsed !== undefined) yield { name: parsed[0], value: parsed[1] }
    // Some clients separate their pairs with semicolons.
    else for (const part of text.split(';')) yield { name: nameOf(part), value: undefined }
  }
}

/** The decoded name of a pair whose value may be malformed. */
function nameOf(pair: string): string {
  const encoded = pair.replace(/=.*/s, '')
  const [name = encoded] = parseQuery(encoded).keys()
  return name
}

function isNamed(parameter: Parameter, name: string): boolean {
  return parameter.name === name || (parameter.name === `${META_PREFIX}<key>` && name.startsWith(META_PREFIX))
}

function adviceFor(parameters: readonly Parameter[]): string {
  return parameters.length === 0 ? 'This endpoint takes none' : `Use ${parameters.map(({ name }) => name).join(', ')}`
}

function refusal(message: string): ClusterError {
  return new ClusterError('ERR_BAD_REQUEST', message)
}
