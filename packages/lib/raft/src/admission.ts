import type { PeerId } from '@ipfs-cluster/api'
import { abortable, withDeadline } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import type { Request } from './core/types.ts'
import type { AskMembers } from './removal-detector.ts'
import type { RaftServer } from './server.ts'

/** Maximum number of admitted peers that are cached, and of refused ones that are logged. */
const MAX_PEERS = 64

export interface AdmissionInit {
  peerId: PeerId
  server: () => Pick<RaftServer, 'core' | 'outage'>
  /** Requests the member list of another peer. If absent, no other peer can confirm a member. */
  ask: AskMembers | undefined
  bootstrapPeers: readonly PeerId[]
  /** Milliseconds to wait for the member lists of other peers. Their responses are reused for the same time. */
  timeout: number
  log: Logger
}

/** Members according to other peers. */
interface Poll {
  readonly startedAt: number
  /** One member list for each polled peer; empty if the peer does not respond. */
  readonly responses: readonly Promise<readonly PeerId[]>[]
}

/**
 * Decides which peers' Raft requests count: only requests of members do. The configuration of a new or lagging server
 * may lack its leader, so while the server has no leader, it admits other peers on evidence
 * (docs/dev/decisions/0023-raft-membership.md).
 */
export class Admission {
  readonly #init: AdmissionInit
  /** Peers that were admitted on evidence since this server was last caught up. */
  readonly #admitted = new Set<PeerId>()
  readonly #logged = new Set<PeerId>()
  #poll: Poll | undefined

  constructor(init: AdmissionInit) {
    this.#init = init
  }

  /** True if the peer needs no further evidence. */
  has(peer: PeerId): boolean {
    return this.#init.server().core.mayBeMember(peer) || this.#admitted.has(peer)
  }

  /** Looks for evidence that an unknown sender is a member, and logs a refusal once. */
  async admit(peer: PeerId, request: Request): Promise<boolean> {
    if (this.#init.server().core.leader === undefined && (await this.#hasEvidence(peer, request))) {
      if (this.#admitted.size < MAX_PEERS) this.#admitted.add(peer)
      return true
    }
    if (!this.#logged.has(peer) && this.#logged.size < MAX_PEERS) {
      this.#logged.add(peer)
      this.#init.log.warn(
        `ignoring Raft requests from ${peer}, which is not a member. If that peer did join the cluster, the local ` +
          'member list is outdated. If the list stays outdated, restart the local peer with ' +
          '--bootstrap and the address of a current member'
      )
    }
    return false
  }

  /** Discards the evidence. Call it when the log is current, and so lists all members. */
  reset(): void {
    this.#admitted.clear()
    this.#poll = undefined
  }

  async #hasEvidence(peer: PeerId, { cluster }: Request): Promise<boolean> {
    const { core, outage } = this.#init.server()
    // During an outage, the cluster ID is enough evidence, because all members in the local configuration may have been
    // replaced. Only servers that stored the log can send that ID.
    if (outage !== undefined && cluster !== undefined && cluster === core.ballot.cluster) return true
    const { responses } = this.#currentPoll()
    const confirmations = responses.map(async (members) => {
      if (!(await members).includes(peer))
        throw new Error('the polled peer does not list the sender of the request as a member')
      return true
    })
    if (await Promise.any(confirmations).catch(() => false)) return true
    // A server without a log admits the sender if no polled peer lists any members: it has nothing to lose, and the
    // peer that was to add it may be down.
    return core.last.index === 0 && (await Promise.all(responses)).every(({ length }) => length === 0)
  }

  /** Returns the current poll. All senders share it, so that their number does not multiply the calls. */
  #currentPoll(): Poll {
    const { peerId, server, ask, bootstrapPeers, timeout } = this.#init
    const startedAt = performance.now()
    if (this.#poll !== undefined && startedAt - this.#poll.startedAt < timeout) return this.#poll
    const peers = new Set([...server().core.configuration.voters, ...bootstrapPeers])
    peers.delete(peerId)
    const askOne = async (peer: PeerId): Promise<readonly PeerId[]> =>
      ask === undefined
        ? []
        : withDeadline(timeout, undefined, (signal) => abortable(ask(peer, { signal }), { signal }))
    this.#poll = { startedAt, responses: [...peers].map((peer) => askOne(peer).catch(() => [])) }
    return this.#poll
  }
}
