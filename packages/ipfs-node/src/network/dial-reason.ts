import { messageOf } from '../errors.ts'

/** Maximum length of a reason, which may quote a response. */
const MAX_REASON = 200

/** The message of the first error that caused a failed dial or request. */
export function dialReason(err: unknown): string {
  const cause: unknown =
    err instanceof AggregateError ? err.errors[0] : err instanceof TypeError ? err.cause : undefined
  if (cause !== undefined) return dialReason(cause)
  const isTimeout = err instanceof Error && ['TimeoutError', 'AbortError'].includes(err.name)
  return isTimeout ? 'timeout' : messageOf(err).slice(0, MAX_REASON)
}
