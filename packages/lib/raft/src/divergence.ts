import type { PeerId } from '@ipfs-cluster/api'
import type { Logger } from '@ipfs-cluster/runtime'

/** Milliseconds for which a refused request counts; longer than the backoff of a leader. */
const EXPIRY = 30_000

/** Maximum number of peers that are logged. */
const MAX_LOGGED = 64

/** Tracks the peers whose requests were refused because they store the log of another cluster. */
export class Divergence {
  readonly #log: Logger
  readonly #logged = new Set<PeerId>()
  #last: { readonly peer: PeerId; readonly at: number } | undefined

  constructor(log: Logger) {
    this.#log = log
  }

  /** The peer that was refused last, if that was recently. */
  get peer(): PeerId | undefined {
    return this.#last !== undefined && performance.now() - this.#last.at < EXPIRY ? this.#last.peer : undefined
  }

  /** @param isSuperseded - true if the operator has already chosen this cluster, by forcing it from the other */
  record(peer: PeerId, isSuperseded: boolean): void {
    if (!isSuperseded) this.#last = { peer, at: performance.now() }
    if (this.#logged.has(peer) || this.#logged.size >= MAX_LOGGED) return
    this.#logged.add(peer)
    this.#log.error(divergenceText(peer))
  }
}

export function divergenceText(peer: PeerId): string {
  return (
    `${peer} is in another cluster, whose Raft log has diverged from the local log. Choose the ` +
    'cluster to keep. On each peer of the other cluster, stop the daemon, run ' +
    '"ipfs-cluster-service state cleanup", and restart with --bootstrap ADDRESS'
  )
}
