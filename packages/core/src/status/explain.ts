import type { GlobalPinInfo, Id, PeerId, PinInfoShort, TrackerStatus } from '@ipfs-cluster/api'
import { trustAdvice } from '../consensus/trust-advice.ts'
import { settledDetail } from '../pintracker/explain.ts'

/** Statuses of a pin whose content the peer does not have yet. */
const UNFINISHED: readonly TrackerStatus[] = ['pinning', 'pin_queued', 'pin_error', 'unexpectedly_unpinned']
const IN_PINSET: readonly TrackerStatus[] = ['pinned', 'remote', 'sharded', ...UNFINISHED]

/**
 * Adds `detail` to the status on each peer that did not report it.
 *
 * @param info - replies of all members
 * @param ids - IDs of all members
 * @param quorum - `Consensus.quorum`
 */
export function explainStatuses(info: GlobalPinInfo, ids: readonly Id[], quorum?: number): void {
  const explainer = new StatusExplainer(info, ids, quorum)
  for (const [peer, entry] of Object.entries(info.peerMap)) {
    if (entry.detail !== undefined) continue
    const detail = settledDetail(entry.status, entry.error)
    entry.detail = { ...detail, reason: explainer.reason(peer, entry) ?? detail.reason }
  }
}

class StatusExplainer {
  readonly #info: GlobalPinInfo
  readonly #ids: ReadonlyMap<PeerId, Id>
  readonly #quorum: number | undefined

  constructor(info: GlobalPinInfo, ids: readonly Id[], quorum?: number) {
    this.#info = info
    this.#quorum = quorum
    this.#ids = new Map(ids.map((id) => [id.id, id]))
  }

  /** @returns undefined if the status is sufficient */
  reason(peer: PeerId, { status }: PinInfoShort): string | undefined {
    if (status === 'remote') return this.#explainRemote()
    return status === 'unpinned' ? this.#explainUnpinned(peer) : undefined
  }

  #explainRemote(): string {
    const holders = this.#peersWith(['pinned'])
    if (holders.length > 0) return `pinned on ${this.#names(holders)}`
    const future = this.#peersWith(UNFINISHED)
    if (future.length > 0) return `allocated to ${this.#names(future)}, but not pinned there yet`
    return `allocated to ${this.#names(this.#info.allocations ?? [])}, but no replica is confirmed`
  }

  #explainUnpinned(peer: PeerId): string | undefined {
    const others = this.#peersWith(IN_PINSET)
    if (others.length === 0) return undefined
    const fact = `the pin is in the pinset on ${this.#names(others)}, but not on this peer`
    const distrusted = others.filter((other) => this.#ids.get(peer)?.distrusts?.includes(other))
    if (distrusted.length === 0) return `${fact}: the change may not have arrived yet`
    const advice = trustAdvice(this.#name(peer), distrusted, this.#quorum !== undefined)
    return `${fact}, which does not trust ${this.#names(distrusted)}. To fix that, ${advice}`
  }

  #peersWith(statuses: readonly TrackerStatus[]): PeerId[] {
    return Object.entries(this.#info.peerMap)
      .filter(([, { status }]) => statuses.includes(status))
      .map(([peer]) => peer)
  }

  #names(peers: readonly PeerId[]): string {
    return peers.map((peer) => this.#name(peer)).join(', ')
  }

  #name(peer: PeerId): string {
    return this.#info.peerMap[peer]?.peername || peer
  }
}
