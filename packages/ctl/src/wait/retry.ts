import { setTimeout as sleep } from 'node:timers/promises'
import { escapeControls } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { LiveLine } from '@ipfs-cluster/cli-kit'
import { ApiError, TransportError, TruncatedError } from '@ipfs-cluster/client'
import { isTimeout, messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'

/** Milliseconds without a reply after which a wait fails. */
const REPLY_TIMEOUT = 5 * 60_000
const FIRST_DELAY = 250
const MAX_DELAY = 5000

/** Statuses of a reverse proxy whose peer is down or slow, and of a peer that is starting. */
const GATEWAY_STATUSES = new Set([502, 503, 504])

/** The peer has not replied to a wait for five minutes. */
export class NoReplyError extends ExitError {
  constructor(cause: unknown) {
    super(`the peer has not replied for 5 minutes: ${escapeControls(messageOf(cause))}`, 1, {
      hints: ['The cluster may still complete the work. Check the peer, and the network.']
    })
  }
}

/**
 * Repeats the status request of a wait until the peer replies. The work continues while the peer is busy or restarts,
 * so only an error that a repetition cannot fix ends the wait.
 *
 * @param options - `signal` is the limit of the wait
 * @throws NoReplyError after five minutes
 */
export async function untilReply<T>(
  request: (options: AbortOptions) => Promise<T>,
  { signal, line }: AbortOptions & { line?: LiveLine | undefined } = {}
): Promise<T> {
  const deadline = performance.now() + REPLY_TIMEOUT
  for (let delay = FIRST_DELAY; ; delay = Math.min(2 * delay, MAX_DELAY)) {
    const timeout = AbortSignal.timeout(Math.max(FIRST_DELAY, Math.ceil(deadline - performance.now())))
    try {
      return await request({ signal: signal === undefined ? timeout : AbortSignal.any([signal, timeout]) })
    } catch (error) {
      if (signal?.aborted === true || !isTransient(error)) throw error
      if (performance.now() + delay >= deadline) throw new NoReplyError(error)
      line?.show(() => escapeControls(`waiting for the peer: ${messageOf(error)}`))
      await sleep(delay, undefined, { signal })
    }
  }
}

function isTransient(error: unknown): boolean {
  // The client reports a document that broke off with the status of its response.
  if (error instanceof ApiError) return GATEWAY_STATUSES.has(error.status) || isTransient(error.cause)
  if (!(error instanceof TransportError)) return isTimeout(error)
  const isTruncated = error instanceof TruncatedError || error.cause instanceof TruncatedError
  return isTruncated || error.code === 'ERR_UNREACHABLE' || error.code === 'ERR_TIMEOUT'
}
