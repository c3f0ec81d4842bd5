import { escapeControls, LATE_FOLLOWER } from '@ipfs-cluster/api'
import type { GlobalPinInfo, PeerId, PinInfoShort } from '@ipfs-cluster/api'
import { batchesOf, flatten } from '@ipfs-cluster/client'

/** The maximum number of followers that the warning names. */
const MAX_NAMED = 5

/** Removes the followers that have not responded in time from statuses, and reports them once. */
export class LateFollowers {
  readonly #names = new Map<PeerId, string>()

  without<T extends GlobalPinInfo>(info: T): T {
    if (!Object.values(info.peerMap).some(isLate)) return info
    const entries = Object.entries(info.peerMap)
    for (const [peer, entry] of entries) if (isLate(entry)) this.#names.set(peer, entry.peername || peer)
    return { ...info, peerMap: Object.fromEntries(entries.filter(([, entry]) => !isLate(entry))) }
  }

  /** Like {@link without}. It omits a pin that only late followers have reported. */
  withoutEach(infos: AsyncIterable<GlobalPinInfo>): AsyncGenerator<GlobalPinInfo, void, void> {
    return flatten(this.#withoutIn(batchesOf(infos)))
  }

  async *#withoutIn(batches: AsyncIterable<readonly GlobalPinInfo[]>): AsyncGenerator<GlobalPinInfo[], void, void> {
    for await (const infos of batches) {
      const kept = infos.map((info) => this.without(info))
      yield kept.filter((info, i) => info === infos[i] || Object.keys(info.peerMap).length > 0)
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

function isLate({ status, error }: PinInfoShort): boolean {
  return status === 'cluster_error' && error.endsWith(LATE_FOLLOWER)
}
