/**
 * Refuses a query that a route would misread (docs/reference/rest-api.md#data-formats). The Go release ignores unknown
 * parameters and malformed values, which would turn a misspelled dry run into a change.
 */
import { ClusterError, META_PREFIX, parseQuery, quote } from '@ipfs-cluster/api'
import type { HttpRequest } from './request.ts'
import type { Parameter, ParameterType, Route, RouteDoc } from './route.ts'

/** Matches the spellings of the name of a dry run. */
export const DRY_RUN = /^dry[-_]?run\b/i

/** The syntax of the types whose readers would otherwise treat a malformed value as absent. */
const SYNTAX: Partial<Record<ParameterType, { pattern: RegExp; advice: string }>> = {
  boolean: { pattern: /^(true|false)$/, advice: 'Use true or false' },
  integer: { pattern: /^[+-]?\d+$/, advice: 'Use an integer' }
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
 * @throws ClusterError `ERR_BAD_REQUEST` if a checked parameter is unknown, repeated, empty or invalid, or lacks a
 *   parameter that it requires
 */
export function checkQuery({ method, isExtension = false, queryParameters }: QueriedRoute, url: string): void {
  const start = url.indexOf('?')
  const isChange = method !== 'GET'
  if (start < 0) return
  const seen = new Set<string>()
  const pairs = [...pairsOf(url.slice(start + 1))]
  for (const { name, value } of pairs) {
    const parameter = queryParameters.find((each) => isNamed(each, name))
    if (parameter !== undefined && parameter.isGo !== true) checkPresence(parameter, name, value)
    // Reads on routes that the Go release lacks need no other check: they change nothing, and proxies and browsers add
    // their own parameters to them.
    if (isExtension && !isChange) continue
    if (parameter === undefined) {
      if (isChange && DRY_RUN.test(name) && (isExtension || value !== 'false'))
        throw refusal(
          `this endpoint has no parameter ${quote(name)}, so nothing was changed. Omit it to make the change`
        )
      if (isExtension) throw refusal(`unknown parameter ${quote(name)}. ${adviceFor(queryParameters)}`)
    } else if (isExtension || parameter.isGo !== true) {
      if (seen.has(name)) throw refusal(`the parameter ${name} is repeated. Pass it once`)
      checkValue(parameter, name, value)
      const { requires } = parameter
      if (requires !== undefined && !pairs.some((pair) => pair.name === requires))
        throw refusal(`the parameter ${name} requires ${requires}. Add that, or omit both`)
    }
    seen.add(name)
  }
}

/**
 * Refuses an empty placeholder in the path of a route that the Go release lacks. Without that segment, the path can be
 * another route: `POST /verify/` would be redirected to the verification of all pins.
 *
 * @throws ClusterError `ERR_BAD_REQUEST`
 */
export function checkPath({ isExtension, path }: RouteDoc, params: HttpRequest['params']): void {
  const [name] = Object.entries(isExtension === true ? params : {}).findLast(([, text]) => isBlank(text)) ?? []
  if (name !== undefined) throw refusal(`{${name}} is empty in the path ${path}. Give it a value`)
}

/** Refuses a value that its reader would take for an absent one, which selects everything or turns a safeguard off. */
function checkPresence({ list = false, empty }: Parameter, name: string, value: string | undefined): void {
  if (value === undefined) throw notEncoded(name)
  if (name.startsWith(META_PREFIX) && isBlank(name.slice(META_PREFIX.length)))
    throw refusal(`the key in the parameter ${META_PREFIX}<key> is empty. Give it a value, or omit the parameter`)
  if (value === '' && empty !== undefined) return
  if (isBlank(value)) throw refusal(`the parameter ${name} is empty. Give it a value, or omit it`)
  if (list && value.split(',').some(isBlank)) throw refusal(`an item of the parameter ${name} is empty`)
}

function checkValue({ type, list = false }: Parameter, name: string, value: string | undefined): void {
  if (value === undefined) throw notEncoded(name)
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

function isBlank(text = ''): boolean {
  return text.trim() === ''
}

function notEncoded(name: string): ClusterError {
  return refusal(`the parameter ${quote(name)} is not encoded correctly. Escape "%" and ";"`)
}

function refusal(message: string): ClusterError {
  return new ClusterError('ERR_BAD_REQUEST', message)
}
