import type { PeerId } from '@ipfs-cluster/api'
import { MAX_SINGLE_BLOCKS, PROVIDER_COOLDOWN } from '../defaults.ts'

/** The period in which no range is requested from a peer. */
interface Cooldown {
  readonly until: number
  /** Number of single blocks that the peer must still provide before it is asked for a range again. */
  left: number
  /** Initial value of {@link left}. */
  readonly blocks: number
}

/**
 * Chooses the peer to request a range from. A peer that failed is avoided for a while. A peer that sent nothing new may
 * be syncing the same blocks: it is asked again once it has provided single blocks, more of them each time it sends
 * nothing new. Pure: times are parameters in milliseconds.
 */
export class ProviderSelector {
  readonly #cooldowns = new Map<PeerId, Cooldown>()

  /** @returns the preferred peer if it is available, else the first one that is */
  choose(peers: readonly PeerId[], preferred: PeerId | undefined, now: number): PeerId | undefined {
    for (const [peer, { until }] of this.#cooldowns) if (until < now) this.#cooldowns.delete(peer)
    const available = peers.filter((peer) => (this.#cooldowns.get(peer)?.left ?? 0) === 0)
    return available.find((peer) => peer === preferred) ?? available[0]
  }

  /** Records that the peer broke the stream or sent invalid blocks. */
  onFailure(peer: PeerId, now: number): void {
    this.#cooldowns.set(peer, { until: now + PROVIDER_COOLDOWN, left: Infinity, blocks: MAX_SINGLE_BLOCKS })
  }

  /** Records that the peer ended a range, which contained `received` missing blocks. */
  onRange(peer: PeerId, received: number, now: number): void {
    const before = this.#cooldowns.get(peer)?.blocks
    if (received === 0) {
      const blocks = before === undefined ? 1 : Math.min(2 * before, MAX_SINGLE_BLOCKS)
      this.#cooldowns.set(peer, { until: now + PROVIDER_COOLDOWN, left: blocks, blocks })
    } else if (received > (before ?? 0)) this.#cooldowns.delete(peer)
  }

  /** Records that the peer provided a single block that was requested from all peers. */
  onBlock(peer: PeerId): void {
    const rest = this.#cooldowns.get(peer)
    if (rest !== undefined) rest.left = Math.max(0, rest.left - 1)
  }
}
