import { isatty } from 'node:tty'
import type { Io, TextSink } from '@ipfs-cluster/cli-kit'
import { EXIT } from './exit-status.ts'
import { explainSystemError } from '@ipfs-cluster/api'

const STDOUT = 1
const STDERR = 2

/** Number of buffered characters that triggers a write. */
const CHUNK_SIZE = 64 * 1024

/**
 * Initial wait for a full pipe, in milliseconds. It doubles each time. A fast reader empties the 64 KiB of a pipe in
 * less than 0.2 ms.
 */
const MIN_RETRY_DELAY = 0.05
const MAX_RETRY_DELAY = 10

/**
 * Writes text to a file descriptor by system calls. Unlike `process.stdout`, it loses no data when the process exits.
 * Writes block, which gives backpressure.
 */
export class FdSink implements TextSink {
  /** The only sink with buffered text. Flushing it first keeps the order of two streams on one terminal. */
  static #current: FdSink | undefined
  readonly fd: number
  #pending = ''
  #scheduled = false

  constructor(fd: number) {
    this.fd = fd
  }

  get isTTY(): boolean {
    return isatty(this.fd)
  }

  /** Width of the terminal in characters. */
  get columns(): number {
    return (this.fd === STDERR ? process.stderr : process.stdout).columns
  }

  /** Buffers text. Flushes when the buffer is full, or as soon as the program is idle. */
  write(text: string): void {
    if (text === '') return
    if (FdSink.#current !== this) FdSink.#current?.flush()
    FdSink.#current = this
    this.#pending += text
    if (this.#pending.length >= CHUNK_SIZE) {
      this.flush()
    } else if (!this.#scheduled) {
      this.#scheduled = true
      setImmediate(() => {
        this.#scheduled = false
        this.flush()
      })
    }
  }

  flush(): void {
    if (this.#pending === '') return
    const bytes = Buffer.from(this.#pending)
    this.#pending = ''
    this.#writeAll(bytes)
  }

  writeBytes(bytes: Uint8Array): void {
    FdSink.#current?.flush()
    this.#writeAll(bytes)
  }

  #writeAll(bytes: Uint8Array): void {
    let delay = MIN_RETRY_DELAY
    for (let offset = 0; offset < bytes.length;) {
      const written = this.#writeSome(bytes, offset)
      offset += written
      if (written === 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, delay)
      delay = written === 0 ? Math.min(2 * delay, MAX_RETRY_DELAY) : MIN_RETRY_DELAY
    }
  }

  /** @returns 0 if the descriptor is non-blocking, and the reader is slow */
  #writeSome(bytes: Uint8Array, offset: number): number {
    try {
      return process.getBuiltinModule('node:fs').writeSync(this.fd, bytes, offset)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EAGAIN') return 0
      this.#fail(error)
      return bytes.length - offset
    }
  }

  /** Exits if standard output cannot be written; other messages are dropped. */
  #fail(error: unknown): void {
    if ((error as NodeJS.ErrnoException).code === 'EPIPE') process.exit(EXIT.brokenPipe)
    if (this.fd !== STDOUT) return
    const { message } = explainSystemError(error, 'write', '/dev/stdout')
    const stderr = new FdSink(STDERR)
    stderr.write(`error : ${message}\n`)
    stderr.flush()
    process.exit(EXIT.failed)
  }
}

/** Streams and environment of this process. Standard input is opened on first use. */
export interface ProcessIo extends Io {
  readonly stdout: FdSink
  readonly stderr: FdSink
}

export function openIo(): ProcessIo {
  return {
    env: process.env,
    get stdin() {
      return process.stdin
    },
    stdout: new FdSink(STDOUT),
    stderr: new FdSink(STDERR)
  }
}
