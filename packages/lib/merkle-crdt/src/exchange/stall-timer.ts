import { ClusterError } from '@ipfs-cluster/api'
import type { ByteStream } from '@ipfs-cluster/p2p'

/** Aborts a stalled stream, so that no peer can keep a request open forever. */
export class StallTimer {
  readonly #timer: NodeJS.Timeout

  /** @param timeout - milliseconds without progress */
  constructor(stream: ByteStream, timeout: number) {
    this.#timer = setTimeout(() => stream.abort(new ClusterError('ERR_STREAM', 'the other peer is too slow')), timeout)
    this.#timer.unref()
  }

  /** Reports progress. */
  refresh(): void {
    this.#timer.refresh()
  }

  stop(): void {
    clearTimeout(this.#timer)
  }
}
