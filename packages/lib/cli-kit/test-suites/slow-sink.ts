import { EventEmitter } from 'node:events'
import type { TextSink } from '../src/index.ts'

/** A stream with a slow reader: `write` returns false each time, until `drain` is emitted. */
export class SlowSink extends EventEmitter implements TextSink {
  readonly pieces: string[] = []

  write(piece: string): boolean {
    this.pieces.push(piece)
    return false
  }

  /** Resolves when a writer waits for `drain`. */
  async isWaitedFor(): Promise<void> {
    while (this.listenerCount('drain') === 0) await new Promise((resolve) => setImmediate(resolve))
  }
}
