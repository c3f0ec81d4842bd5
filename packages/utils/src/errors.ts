/** Message of any thrown value. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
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
