/** Message of any thrown value. Includes the cause for the network errors of Node whose own message omits it. */
export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  if (error instanceof AggregateError && error.message === '') return error.errors.map(messageOf).join('; ')
  if (error.message === 'fetch failed' && error.cause !== undefined) return `fetch failed: ${messageOf(error.cause)}`
  // The programs use the system store already, and take no options of Node.
  return error.message.replace(
    /; if the root CA is installed locally.*--use-system-ca/,
    '; add its CA to the system store or to SSL_CERT_FILE'
  )
}

/**
 * Converts any thrown value to an error. Errors of other realms are returned as they are, for example the reason of a
 * timeout.
 */
export function toError(thrown: unknown): Error {
  return isErrorLike(thrown) ? thrown : new Error(messageOf(thrown), { cause: thrown })
}

function isErrorLike(thrown: unknown): thrown is Error {
  return typeof thrown === 'object' && thrown !== null && 'name' in thrown && 'message' in thrown
}

/** True if a message is the system error for a full disk, an exhausted quota or a file size limit. */
export function isDiskFullMessage(text: string): boolean {
  return /no space left|disk quota exceeded|file too large/i.test(text)
}
