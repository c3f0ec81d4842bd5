import { setTimeout as sleep } from 'node:timers/promises'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { LiveLine } from '@ipfs-cluster/cli-kit'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { EXIT } from '../exit-status.ts'
import { untilReply } from './retry.ts'

interface PollOptions {
  /** Time limit in milliseconds; 0: none. */
  readonly timeout: number
  readonly line: LiveLine
  /** Milliseconds between two requests. @default 1000 */
  readonly interval?: number
  /** True if the command has not reached the peer yet, so that a wrong address fails at once. @default false */
  readonly isFirstRequest?: boolean
}

/**
 * Shows the progress of an operation until it ends.
 *
 * @param subject - name of the operation in the error
 * @param describe - returns the text to show, or undefined at the end
 * @returns the last progress
 * @throws ExitError at the timeout
 */
export async function poll<T>(
  subject: string,
  { timeout, line, interval = 1000, isFirstRequest = false }: PollOptions,
  read: (options: AbortOptions) => Promise<T>,
  describe: (progress: T) => string | undefined
): Promise<T> {
  const signal = timeout > 0 ? AbortSignal.timeout(timeout) : undefined
  try {
    for (let isFirst = isFirstRequest; ; isFirst = false) {
      const progress = await (isFirst ? read({ signal }) : untilReply(read, { signal, line }))
      const text = describe(progress)
      if (text === undefined) return progress
      line.show(() => text)
      await sleep(interval, undefined, { signal })
    }
  } catch (error) {
    if (signal?.aborted !== true || error instanceof ExitError) throw error
    throw new ExitError(`error : --wait-timeout has passed, but ${subject} continues`, EXIT.timedOut)
  } finally {
    line.clear()
  }
}
