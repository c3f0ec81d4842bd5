import type { PeerId } from '@ipfs-cluster/api'
import { withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'

/** Maximum number of peers to ask, so that no response can cause an unlimited number of further requests. */
const MAX_ASKED = 64

/** Milliseconds for a peer to respond, so that a silent one cannot block the check. */
const ASK_TIMEOUT = 15_000

/** Requests the member list of another peer. */
export type AskMembers = (peer: PeerId, options: AbortOptions) => Promise<readonly PeerId[]>

export interface RemovalDetectorInit {
  peerId: PeerId
  ask: AskMembers
  /** True if a peer has reported that its cluster was forced from this peer's cluster. */
  isInNewerCluster: (peer: PeerId) => boolean
  /** Milliseconds for which the responses must not change. */
  settleTime: number
}

/**
 * Detects that this peer was removed while it was offline, since the current leader does not contact it.
 *
 * A configuration without this peer is accepted if most of its own members report it as their latest one, and still do
 * after several elections: later changes would reach one of them, and a reachable majority commits its entries. So
 * neither a lagging nor a partitioned member can cause a false detection.
 *
 * A member with a wiped disk may have founded a cluster of its own, in which it is the only member. Therefore there
 * must also be as many members as were needed to remove this peer, unless they report that their cluster was forced.
 */
export class RemovalDetector {
  readonly #init: RemovalDetectorInit
  #found: { readonly members: string; readonly at: number } | undefined

  constructor(init: RemovalDetectorInit) {
    this.#init = init
  }

  /** @param members - members known to this peer */
  async check(members: readonly PeerId[], options: AbortOptions = {}): Promise<boolean> {
    const answers = await this.#askAll(members, options)
    const found = membersWithout({ ...this.#init, members }, answers)
    if (found === undefined) this.#found = undefined
    else if (this.#found?.members !== found) this.#found = { members: found, at: performance.now() }
    return this.#found !== undefined && performance.now() - this.#found.at >= this.#init.settleTime
  }

  /** Asks the known members, then the members that they report. */
  async #askAll(members: readonly PeerId[], options: AbortOptions): Promise<ReadonlyMap<PeerId, readonly PeerId[]>> {
    const { peerId, ask } = this.#init
    const answers = new Map<PeerId, readonly PeerId[]>()
    const askThem = async (peers: Iterable<PeerId>): Promise<void> => {
      const others = [...new Set(peers)].filter((peer) => peer !== peerId && !answers.has(peer))
      const signal = withTimeout(ASK_TIMEOUT, options.signal)
      await Promise.all(
        others.slice(0, MAX_ASKED).map(async (peer) => answers.set(peer, await ask(peer, { signal }).catch(() => [])))
      )
    }
    await askThem(members)
    await askThem([...answers.values()].flat())
    options.signal?.throwIfAborted()
    return answers
  }
}

/**
 * Finds the members of a cluster that has removed a peer.
 *
 * @param known - the peer, and the members in its configuration
 * @param answers - members reported by each peer; empty if it did not respond
 * @returns the members, if enough of them report exactly these
 */
export function membersWithout(
  known: Pick<RemovalDetectorInit, 'peerId' | 'isInNewerCluster'> & { members: readonly PeerId[] },
  answers: ReadonlyMap<PeerId, readonly PeerId[]>
): string | undefined {
  const textOf = (peer: PeerId): string => (answers.get(peer) ?? []).toSorted().join()
  for (const members of answers.values()) {
    if (members.includes(known.peerId)) continue
    const text = members.toSorted().join()
    const agreeing = members.filter((member) => textOf(member) === text)
    // A single member proves nothing, even if the known cluster was small.
    const isMajority = agreeing.length > Math.max(1, known.members.length / 2)
    const couldRemove = isMajority || agreeing.some(known.isInNewerCluster)
    if (agreeing.length > members.length / 2 && couldRemove) return text
  }
  return undefined
}
