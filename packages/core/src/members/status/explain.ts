import { cidToText } from '@ipfs-cluster/api'
import type { GlobalPinInfo, Id, PeerId, PinInfoShort, TrackerStatus } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { trustAdvice } from '../../consensus/trust-advice.ts'
import { settledDetail } from '../../tracker/explain.ts'
import type { Consensus } from '../../consensus/interface.ts'

/** Statuses of a pin whose content the peer does not store yet. */
const UNFINISHED: readonly TrackerStatus[] = ['pinning', 'pin_queued', 'pin_error', 'unexpectedly_unpinned']
const IN_PINSET: readonly TrackerStatus[] = ['pinned', 'remote', 'sharded', ...UNFINISHED]

type Trust = Pick<Consensus, 'quorum' | 'isTrusted'>

/**
 * Adds `detail` to the status on each peer that did not report it.
 *
 * @param info - replies of all members
 * @param ids - IDs of all members
 */
export function explainStatuses(info: GlobalPinInfo, ids: readonly Id[], consensus: Trust): void {
  const explainer = new StatusExplainer(info, ids, consensus)
  for (const [peer, entry] of Object.entries(info.peerMap)) {
    if (entry.detail !== undefined) continue
    const detail = settledDetail(entry.status, entry.error)
    entry.detail = { ...detail, reason: explainer.reason(peer, entry) ?? detail.reason }
  }
}

const PRIVATE = 'this cluster is private, so it does not search the public IPFS network'

/** Explains an unavailable pin that no peer is known to have completed. */
export const MAYBE_NEVER_STORED =
  'no peer has recorded a complete replica, so this content may never have been stored. A peer that is down can still have it'

/** Qualifies the {@link neverStoredReason} of a pin that was allocated to a removed peer. */
export const REMOVED_HOLDER =
  'A removed peer never reported this content, but may have fetched it just before it was lost'

/**
 * Advises an upload that keeps the options of the pin, which a plain `add` would replace.
 *
 * @param isOwner - true for the role `user`, which cannot upload without a pin
 */
export function uploadAdvice(cid: CID, isOwner: boolean): string {
  return isOwner
    ? `Upload the content with "ipfs-cluster-ctl add -r --cid-version=${cid.version} FILE", and repeat the options of this pin`
    : `Upload the content with "ipfs-cluster-ctl add -r --cid-version=${cid.version} --no-pin --local FILE", then run "ipfs-cluster-ctl recover ${cidToText(cid)}"`
}

/** Explains that a pin cannot complete. It does not advise an unpin, because the peers may store the other blocks. */
export function missingRootReason(upload: string): string {
  return `no trusted peer stores this content, and ${PRIVATE}. Check the CID. ${upload}`
}

/**
 * Explains that no peer has ever stored the content of a pin.
 *
 * @param upload - the {@link uploadAdvice}
 * @param isPrivate - true if no IPFS node of the cluster uses the public network
 */
export function neverStoredReason(upload: string, isPrivate: boolean): string {
  const problem = 'no peer has fetched this content yet'
  return isPrivate
    ? `${problem}, and ${PRIVATE}. ${upload}. If the CID is wrong, remove the pin`
    : `${problem}. If the pin makes no progress, check the CID, and that a reachable IPFS node provides it. If none does, the cluster needs your copy. ${upload}`
}

class StatusExplainer {
  readonly #info: GlobalPinInfo
  readonly #ids: ReadonlyMap<PeerId, Id>
  readonly #consensus: Trust

  constructor(info: GlobalPinInfo, ids: readonly Id[], consensus: Trust) {
    this.#info = info
    this.#consensus = consensus
    this.#ids = new Map(ids.map((id) => [id.id, id]))
  }

  /** Returns the reason for a status, or undefined if the status needs no further explanation. */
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
    // Followers list the pin too, and trusting a follower would let an outsider change the pinset.
    const deserving = distrusted.filter((other) => this.#consensus.isTrusted(other))
    if (deserving.length > 0) {
      const advice = trustAdvice(this.#name(peer), deserving, this.#consensus.quorum !== undefined)
      return `${fact}, which does not trust ${this.#names(deserving)}. To fix that, ${advice}`
    }
    return distrusted.length === others.length
      ? `${fact}, which accepts no changes from untrusted peers`
      : `${fact}: the change may not have arrived yet`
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
