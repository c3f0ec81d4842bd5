import { isStackOverflow, LIMITS } from '../limits.ts'
import type { JsonValue } from './value.ts'

/** Third parameter of a reviver, with the source text of the value. TypeScript has no type for it yet. */
interface ReviverContext {
  source?: string
}

const LONG_DIGITS = /\d{16}/
/** Excludes most digits within strings, such as times in metadata. This search is slower, so it comes second. */
const LONG_NUMBER = /(?:^|[\s:,[-])\d{16}/
const INTEGER = /^-?\d+$/

/**
 * Parses JSON; an integer that a double cannot hold becomes a bigint. As fast as `JSON.parse` for a document without a
 * number of 16 digits. (Engines without source text access, older than 2025, return the nearest double.)
 *
 * @throws SyntaxError when the text is not JSON
 */
export function parseJSON(text: string): JsonValue {
  const reviver = LONG_DIGITS.test(text) && LONG_NUMBER.test(text) ? reviveInteger : undefined
  try {
    return JSON.parse(text, reviver) as JsonValue
  } catch (cause) {
    throw isStackOverflow(cause) ? new SyntaxError(`the JSON is nested more than ${LIMITS.nesting} levels deep`) : cause
  }
}

function reviveInteger(_key: string, value: unknown, context?: ReviverContext): unknown {
  if (typeof value !== 'number' || Number.isSafeInteger(value)) return value
  const source = context?.source
  return source !== undefined && INTEGER.test(source) ? BigInt(source) : value
}
