import { ClusterError, escapeControls, HINTED_CODES, plainReason } from '@ipfs-cluster/api'
import { ApiError, TransportError, TruncatedError } from '@ipfs-cluster/client'
import { EXIT } from '../exit-status.ts'
import type { FactorHint } from '../factor-hint.ts'
import { formatJson } from './form.ts'
import type { Encoding } from './form.ts'

const TRUNCATED = 'the connection ended in the middle of the response'

/** Output and exit status for an error. */
export interface FailureReport {
  readonly stdout: string
  readonly stderr: string
  readonly status: number
}

/** The details of a command line that determine how errors are reported. */
export interface Invocation {
  readonly encoding: Encoding
  /** True if the Go release accepts the command line, so that a script may parse its error block. */
  readonly isGoSyntax: boolean
  /** True if the user has passed a name and a password. */
  readonly hasPassword: boolean
  /** Replaces the general hint for a request without a response. */
  readonly connectionHint: string | undefined
  readonly factorHint: FactorHint
}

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
function urlErrorOf(error: unknown): UrlError | undefined {
  if (error instanceof UrlError) return error
  return error instanceof Error ? urlErrorOf(error.cause) : undefined
}

/**
 * Formats the error of a request (docs/dev/spec/ctl.md#6-errors-and-exit-codes). The reason always goes to standard
 * error, which cron mails. A command line of the Go release also gets the block of that release on standard output.
 *
 * @returns undefined for other errors
 */
export function reportFailure(error: unknown, invocation: Invocation): FailureReport | undefined {
  if (!(error instanceof ClusterError)) return undefined
  const { encoding, isGoSyntax } = invocation
  const hasBlock = isGoSyntax && (encoding === 'text' || encoding === 'json')
  const download = urlErrorOf(error)
  if (download !== undefined) {
    const stderr = lines(download.reason, 'Check the URL and its server. Nothing was pinned for it.')
    return { stdout: hasBlock ? errorBlock(0, error.message, encoding) : '', stderr, status: EXIT.failed }
  }
  const truncation = truncationOf(error)
  // The Go release prints only "unexpected EOF".
  const reason = truncation !== undefined && !isGoSyntax ? TRUNCATED : undefined
  const block = (code: number, hint: string | undefined, status: number): FailureReport => ({
    stdout: hasBlock ? errorBlock(code, error.message, encoding) : '',
    stderr: lines(reason ?? plainReason(error.message), hint),
    status
  })
  if (error instanceof ApiError)
    return block(error.status, hintFor(error, invocation) ?? truncation?.advice, EXIT.refused)
  if (!(error instanceof TransportError))
    return { stdout: '', stderr: lines(error.message || error.code), status: EXIT.failed }
  if (!error.answered) return block(0, invocation.connectionHint ?? error.next, EXIT.failed)
  const status = error.code === 'ERR_TIMEOUT' ? EXIT.timedOut : EXIT.failed
  return { stdout: '', stderr: lines(reason ?? error.message, error.advice), status }
}

/** Finds the error of a response that began but did not end. The client wraps it for documents and uploads. */
function truncationOf(error: ClusterError): TruncatedError | undefined {
  if (error instanceof TransportError && !error.answered) return undefined
  return [error, error.cause].find((each) => each instanceof TruncatedError)
}

function lines(reason: string, hint?: string): string {
  const first = `error : ${escapeControls(reason.trimEnd())}\n`
  return hint === undefined ? first : `${first}hint: ${escapeControls(hint)}\n`
}

/** Next step after an error response; undefined if the message is sufficient. */
function hintFor(error: ApiError, { hasPassword, factorHint }: Invocation): string | undefined {
  if (error.code === 'ERR_UNAUTHORIZED' && hasPassword)
    return 'The peer rejected the credentials. Check the user name and password in --basic-auth or CLUSTER_CREDENTIALS.'
  // The options of a pin travel in the URL. Go peers and reverse proxies do not explain this status.
  if (error.status === 431 || error.status === 414) {
    return (
      'Shorten --name, --metadata or another long value, or raise api.restapi.max_header_bytes on the peer. ' +
      '"ipfs-cluster-ctl pin set --name NAME CID" accepts longer names and metadata.'
    )
  }
  if (error.code === 'ERR_NO_FILE') return 'Check the path with "ipfs-cluster-ctl ls PATH".'
  return factorHint(error) ?? (HINTED_CODES.includes(error.code) ? error.next : error.advice)
}

function errorBlock(code: number, message: string, encoding: Encoding): string {
  if (encoding === 'json') return formatJson({ code, message })
  // A final newline, as in the plain-text errors of Go servers, cannot forge a line.
  const text = message.endsWith('\n') ? `${escapeControls(message.slice(0, -1))}\n` : escapeControls(message)
  return `An error occurred:\n  Code: ${code}\n  Message: ${text}\n`
}
