import type { PeerId } from '@ipfs-cluster/api'
import type { Logger } from '@ipfs-cluster/runtime'
import type { Outage } from './outage.ts'
import type { RaftCore, RaftTimeouts } from './core/core.ts'

export interface OutageDetectorInit {
  peerId: PeerId
  timeouts: Pick<RaftTimeouts, 'heartbeat' | 'election'>
  log: Logger
  /** Names a peer in messages. @default its ID */
  label?: ((peer: PeerId) => string) | undefined
  /** Called when the outage is reported. Must not throw. */
  onChange: () => void
}

/** Detects an outage: a period without a leader, and the voters that have not been heard from in it. */
export class OutageDetector {
  readonly #init: OutageDetectorInit
  readonly #core: Pick<RaftCore, 'ballot' | 'configuration'>
  /** Time of the last contact, on the monotonic clock. */
  readonly #heardAt = new Map<PeerId, number>()
  readonly #timeout: number
  #lost: { readonly since: number; readonly at: number } | undefined
  #timer: NodeJS.Timeout | undefined

  constructor(init: OutageDetectorInit, core: Pick<RaftCore, 'ballot' | 'configuration'>) {
    this.#init = init
    this.#core = core
    // Each server contacts all others at least once in two election timeouts.
    this.#timeout = 2 * (init.timeouts.heartbeat + init.timeouts.election)
    this.setLeader(undefined)
  }

  /** The current outage; undefined until the leader has been missing for longer than an election takes. */
  get outage(): Outage | undefined {
    if (this.#lost === undefined || performance.now() - this.#lost.at < this.#timeout) return undefined
    return { since: this.#lost.since, missing: this.#missing() }
  }

  /** True if enough servers for an election are reachable, as far as is known. */
  get mayEnd(): boolean {
    const voters = this.#voters
    if (voters.length === 0) return true
    // No leader contacts a removed server.
    return voters.includes(this.#init.peerId) && voters.length - this.#missing().length > voters.length / 2
  }

  get reason(): string {
    const voters = this.#voters
    if (voters.length === 0) return 'this peer has not been added to a cluster yet'
    if (!voters.includes(this.#init.peerId)) return 'this peer is not a member of the cluster'
    const missing = this.#missing()
    const needed = Math.floor(voters.length / 2) + 1
    const there = `quorum requires ${needed} of ${voters.length} peers, and ${voters.length - missing.length} can be reached`
    if (this.mayEnd && this.#core.ballot.isNew === true) {
      return `${there}. This peer started without Raft data and cannot vote until it has caught up with a leader`
    }
    if (this.mayEnd) return `${there}, but they have not elected a leader yet. Try again`
    return (
      `${there}. Missing: ${missing.map(this.#init.label ?? String).join(', ')}. Start the missing peers. If they are permanently lost, ` +
      'stop this peer and run "ipfs-cluster-service state raft force-new-cluster"'
    )
  }

  /** Voters, this server included. */
  get #voters(): readonly PeerId[] {
    return this.#core.configuration.voters
  }

  /** Records a contact with another server. */
  onContact(peer: PeerId): void {
    if (this.#voters.includes(peer)) this.#heardAt.set(peer, performance.now())
  }

  /** Records the current leader, or its loss. */
  setLeader(leader: PeerId | undefined): void {
    if (leader === undefined) {
      if (this.#lost !== undefined) return
      this.#lost = { since: Date.now(), at: performance.now() }
      // Timers may fire a millisecond early, so the delay is 2 ms longer.
      this.#timer = setTimeout(() => this.#report(), this.#timeout + 2).unref()
      return
    }
    this.stop()
    this.#lost = undefined
  }

  stop(): void {
    clearTimeout(this.#timer)
  }

  #report(): void {
    this.#init.log.warn(`there is no leader: ${this.reason}`)
    this.#init.onChange()
  }

  #missing(): PeerId[] {
    if (this.#lost === undefined) return []
    const { at } = this.#lost
    const silentSince = performance.now() - this.#timeout
    const lastSign = (peer: PeerId): number => Math.max(at, this.#heardAt.get(peer) ?? at)
    return this.#voters.filter((peer) => peer !== this.#init.peerId && lastSign(peer) <= silentSince)
  }
}
