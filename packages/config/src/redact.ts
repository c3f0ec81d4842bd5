import { parseJSON, redactUrl } from '@ipfs-cluster/api'
import type { JsonValue } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import { isList, isObject } from './schema/go-type.ts'

/** V8's message that quotes the document, with up to {@link CONTEXT} characters on each side of the error. */
const QUOTING = /^(?:Unexpected token '(.*?)', )?(\.{3})?"(.*)"(?:\.{3})? is not valid JSON$/s
const CONTEXT = 10

/** What the Go release shows in place of a secret. */
export const HIDDEN = 'XXX_hidden_XXX'

/**
 * Keys of secrets inside an option, as in `access.oidc`. The pattern also matches misspellings, which errors would
 * quote.
 */
export const SECRET_KEY = /client.?secret/i

/** Hides the client secrets in a value, and the secrets of all HTTP URLs. */
export function redactValue(json: JsonValue): JsonValue {
  if (typeof json === 'string') return /^https?:\/\//i.test(json) ? redactUrl(json) : json
  if (isList(json)) return json.map(redactValue)
  if (!isObject(json)) return json
  return Object.fromEntries(
    Object.entries(json).map(([key, value]) => [key, SECRET_KEY.test(key) ? HIDDEN : redactValue(value ?? null)])
  )
}

/**
 * Parses a JSON document that contains secrets.
 *
 * @throws SyntaxError that reports the position of the error, but no text of the document
 */
export function parseSecretJSON(text: string): JsonValue {
  let message: string
  try {
    return parseJSON(text)
  } catch (err) {
    message = messageOf(err)
  }
  const match = QUOTING.exec(message)
  if (match === null) throw new SyntaxError(message)
  const [, token = '', isCut, excerpt = ''] = match
  const start = text.indexOf(excerpt)
  const position = start + (isCut === undefined ? excerpt.indexOf(token) : CONTEXT)
  const place = start < 0 ? '' : ` at line ${text.slice(0, position).split('\n').length}`
  throw new SyntaxError(`Unexpected token in JSON${place}`)
}
