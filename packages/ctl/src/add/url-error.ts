import { plainReason } from '@ipfs-cluster/api'

/** `add` cannot download a URL. The message is that of the cause, which the error block of the Go release quotes. */
export class UrlError extends Error {
  /** Names the URL instead of the peer, whose upload has failed only as a result. */
  readonly reason: string

  /** @param url - without secrets, like the message */
  constructor(url: string, message: string, options: ErrorOptions) {
    super(message, options)
    const cause = plainReason(message).replace(/^the peer at \S+: /, '')
    this.reason = `cannot download ${url}: ${cause.replace(`: ${url}`, '')}`
  }
}

/** Returns the {@link UrlError} that is an error or one of its causes. */
export function urlErrorOf(error: unknown): UrlError | undefined {
  if (error instanceof UrlError) return error
  return error instanceof Error ? urlErrorOf(error.cause) : undefined
}
