import { escapeControls, LATE_FOLLOWER } from '@ipfs-cluster/api'
import type { GlobalPinInfo, PeerId } from '@ipfs-cluster/api'

/** The maximum number of followers that the warning names. */
const MAX_NAMED = 5

/** Removes the followers that have not responded in time from statuses, and reports them once. */
export class LateFollowers {
  readonly #names = new Map<PeerId, string>()

  without<T extends GlobalPinInfo>(info: T): T {
    const entries = Object.entries(info.peerMap)
    const late = entries.filter(([, { status, error }]) => status === 'cluster_error' && error.endsWith(LATE_FOLLOWER))
    if (late.length === 0) return info
    for (const [peer, { peername }] of late) this.#names.set(peer, peername || peer)
    return { ...info, peerMap: Object.fromEntries(entries.filter((entry) => !late.includes(entry))) }
  }

  /** Like {@link without}. It omits a pin that only late followers have reported. */
  async *withoutEach(infos: AsyncIterable<GlobalPinInfo>): AsyncGenerator<GlobalPinInfo, void, void> {
    for await (const info of infos) {
      const kept = this.without(info)
      if (kept === info || Object.keys(kept.peerMap).length > 0) yield kept
    }
  }

  /** The line for standard error. Empty if no follower was late. */
  get warning(): string {
    const names = [...this.#names.values()]
    if (names.length === 0) return ''
    const more = names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more` : ''
    const listed = escapeControls(names.slice(0, MAX_NAMED).join(', ')) + more
    return `warning: left out late or unreachable followers, except for the pins allocated to them: ${listed}\n`
  }
}
