import { spawn } from 'node:child_process'
import type { Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { abortable, GroupCommit, isTimeout, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'

/**
 * Milliseconds after which a flush is `slow`, so that the next one starts beside it, and after which it fails. In a
 * burst, flushes start at most every `gap` milliseconds, because each one delays the writes of Kubo.
 */
export const FLUSH_TIMES = { gap: 100, slow: 5000, timeout: 60_000 } as const
export type FlushTimes = Readonly<Record<keyof typeof FLUSH_TIMES, number>>

/** The number of callers of one flush that counts as a burst. */
const BURST = 3

/**
 * Node.js has no `syncfs`. Starting a program blocks the event loop of a peer for tens of milliseconds, so a shell stays
 * running, and starts `sync` for each line of its input. A flush that hangs also occupies no thread of the peer that way.
 */
const SCRIPT = 'while read -r _; do sync -f "$1" 2>&1; echo "=$?"; done'

interface Shell {
  readonly input: Socket
  readonly output: Socket
  readonly lines: AsyncIterator<string>
}

/** Writes all cached changes of a file system to its disk. Concurrent callers share a flush. */
export class FileSystemFlusher {
  readonly #path: string
  readonly #times: FlushTimes
  readonly #groups = new GroupCommit<(flush: Promise<void>) => void>({
    commit: async (callers) => {
      const flush = this.#run()
      for (const follow of callers) follow(flush)
      const gap = callers.length < BURST ? undefined : sleep(this.#times.gap)
      await withDeadline(this.#times.slow, undefined, (signal) => abortable(flush, { signal })).catch(() => {})
      await gap
    },
    sizeOf: () => 1,
    maxSize: Infinity,
    maxWaiting: Infinity
  })
  #idle: Shell | undefined
  #isClosed = false

  /** @param path - any readable directory of the file system. Its mount can be read-only */
  constructor(path: string, times: FlushTimes = FLUSH_TIMES) {
    this.#path = path
    this.#times = times
  }

  /** Resolves after a flush that has started after this call. @throws Error if that flush fails or hangs */
  flush(options: AbortOptions = {}): Promise<void> {
    return abortable(new Promise<void>((resolve) => void this.#groups.add(resolve)), options)
  }

  close(): void {
    this.#isClosed = true
    this.#idle?.input.end()
    this.#idle = undefined
  }

  async #run(): Promise<void> {
    const shell = this.#idle ?? this.#startShell()
    this.#idle = undefined
    // Only a running flush keeps the process alive.
    shell.output.ref()
    try {
      await withDeadline(this.#times.timeout, undefined, (signal) => abortable(runSync(shell), { signal }))
    } catch (err) {
      shell.input.end()
      throw isTimeout(err) ? new Error(`the flush has not ended within ${this.#times.timeout / 1000} s`) : err
    } finally {
      shell.output.unref()
    }
    if (this.#isClosed || this.#idle !== undefined) shell.input.end()
    else this.#idle = shell
  }

  #startShell(): Shell {
    const child = spawn('sh', ['-c', SCRIPT, 'sh', this.#path], { stdio: ['pipe', 'pipe', 'ignore'] })
    const input = child.stdin as Socket
    const output = child.stdout as Socket
    const shell = { input, output, lines: createInterface({ input: output })[Symbol.asyncIterator]() }
    // The end of the output reports a shell that fails.
    for (const each of [child, input]) each.on('error', () => {})
    child.on('exit', () => {
      if (this.#idle === shell) this.#idle = undefined
    })
    for (const each of [child, input]) each.unref()
    return shell
  }
}

async function runSync({ input, lines }: Shell): Promise<void> {
  input.write('\n')
  let message = 'sync has failed'
  for (let line = await lines.next(); line.done !== true; line = await lines.next()) {
    if (line.value === '=0') return
    if (line.value.startsWith('=')) break
    message = line.value
  }
  throw new Error(message)
}
