import type { Id, PeerId } from '@ipfs-cluster/api'
import { isRefusal } from '@ipfs-cluster/gorpc'
import { messageOf, RepeatingTask, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import type { Consensus } from '../../consensus/interface.ts'
import { trustAdvice } from '../../consensus/trust-advice.ts'
import { MAX_TRUST_REPORTS, MEMBER_TIMEOUT, MAX_PARALLEL_TRUST_CHECKS, TRUST_RECHECK_INTERVALS } from '../defaults.ts'
import type { Member } from '../member.ts'

export interface TrustWatchInit {
  /** Milliseconds between two checks for new members. */
  interval: number
  /** True for a follower, which trusts a few writers and need not be trusted itself. Nothing is checked then. */
  followerMode: boolean
}

export interface TrustWatchComponents {
  log: Logger
  peerId: PeerId
  consensus: Pick<Consensus, 'peers' | 'isTrusted' | 'isRevoked' | 'quorum'>
  member(peer: PeerId): Pick<Member, 'status'>
  /** True for a peer that is not meant to write, or to trust every writer. @default no peer is a follower */
  isFollower?: (peer: PeerId) => boolean
  /** Members that are down. @default none */
  down?: () => readonly PeerId[]
  /** Name and ID of a peer for log lines. */
  label: (peer: PeerId) => string
  /** Milliseconds since some fixed time. */
  now?: () => number
}

/** An identity CID without data. Its status is cheap to query, and peers return it only to callers that they trust. */
const EMPTY_CID = CID.parse('bafkqaaa')

/**
 * Detects members that do not trust each other. They receive each other's changes only through other peers, if at all,
 * and do not report their pins to each other, but show no other symptoms.
 *
 * The peers that this peer does not trust follow from its configuration. A peer that does not trust this peer refuses
 * its calls, even if it is a Go peer.
 */
export class TrustWatch implements Startable {
  readonly #components: TrustWatchComponents
  readonly #init: TrustWatchInit
  readonly #now: () => number
  readonly #task: RepeatingTask
  readonly #refusing = new Set<PeerId>()
  /** The other members at the last check. */
  #others: readonly PeerId[] = []
  /** Time of the next call, by member. */
  readonly #dueAt = new Map<PeerId, number>()
  readonly #reported = { distrusted: new Set<PeerId>(), refusing: new Set<PeerId>() }

  constructor(components: TrustWatchComponents, init: TrustWatchInit) {
    this.#components = components
    this.#init = init
    this.#now = components.now ?? ((): number => performance.now())
    this.#task = new RepeatingTask({
      name: 'trust-watch',
      // The first check is delayed, so that peers that start together are reported in one line.
      delay: init.interval,
      interval: init.interval,
      run: (signal) => this.#check({ signal }, { waitsForAll: false }),
      onError: (err) => components.log.debug(`could not check which peers trust each other: ${messageOf(err)}`)
    })
  }

  afterStart(): void {
    if (!this.#init.followerMode) this.#task.start()
  }

  async stop(): Promise<void> {
    await this.#task.stop()
  }

  /** Members that refuse calls of this peer. */
  get refusing(): PeerId[] {
    return [...this.#refusing]
  }

  /**
   * Names the members that refuse this peer, if they are most of the writers that it trusts. This peer's changes would
   * then reach few peers or none. Queries those members again, because an operator may have trusted this peer since.
   */
  async findRejection(options: AbortOptions = {}): Promise<string | undefined> {
    if (this.#majorityOfRefusals().length === 0) return undefined
    await Promise.all(this.#majorityOfRefusals().map((peer) => this.#checkOne(peer, options)))
    options.signal?.throwIfAborted()
    return this.#majorityOfRefusals().map(this.#components.label).join(', ') || undefined
  }

  #majorityOfRefusals(): PeerId[] {
    const { consensus, isFollower, down } = this.#components
    // A Raft leader decides for itself.
    if (this.#refusing.size === 0 || consensus.quorum !== undefined) return []
    const writers = [...new Set([...this.#others, ...(down?.() ?? [])])].filter(
      (peer) => consensus.isTrusted(peer) && isFollower?.(peer) !== true
    )
    const refusing = writers.filter((peer) => this.#refusing.has(peer))
    return 2 * refusing.length > writers.length ? refusing : []
  }

  /** Members that this peer neither trusts nor has revoked; undefined for a follower. */
  distrusted(members: readonly PeerId[]): PeerId[] | undefined {
    const { consensus } = this.#components
    return this.#init.followerMode
      ? undefined
      : members.filter((peer) => !consensus.isTrusted(peer) && consensus.isRevoked?.(peer) !== true)
  }

  /**
   * Adds this peer to the `distrusts` of a Go peer that refuses its calls. Go peers do not report which peers they
   * trust.
   */
  complete(id: Id): Id {
    if (id.distrusts !== undefined || !this.#refusing.has(id.id)) return id
    return { ...id, distrusts: [this.#components.peerId] }
  }

  /** Calls members that are new or due, and logs new results. */
  check(options: AbortOptions = {}): Promise<void> {
    return this.#check(options, { waitsForAll: true })
  }

  /** @param mode - without `waitsForAll`, the next check reports the results of untrusted members, which can be slow */
  async #check(options: AbortOptions, { waitsForAll }: { waitsForAll: boolean }): Promise<void> {
    const { peerId, consensus } = this.#components
    const others = (await consensus.peers(options)).filter((peer) => peer !== peerId)
    this.#others = others
    this.#forgetOthers(new Set(others))
    const due = others.filter((peer) => (this.#dueAt.get(peer) ?? -Infinity) <= this.#now())
    due.sort((a, b) => Number(consensus.isTrusted(b)) - Number(consensus.isTrusted(a)))
    const calls = due.slice(0, MAX_PARALLEL_TRUST_CHECKS).map((peer) => ({ peer, done: this.#checkOne(peer, options) }))
    await Promise.all(calls.filter(({ peer }) => waitsForAll || consensus.isTrusted(peer)).map(({ done }) => done))
    options.signal?.throwIfAborted()
    this.#report(others)
  }

  async #checkOne(peer: PeerId, options: AbortOptions): Promise<void> {
    this.#dueAt.set(peer, this.#now() + TRUST_RECHECK_INTERVALS.refused)
    try {
      const member = this.#components.member(peer)
      await withDeadline(MEMBER_TIMEOUT, options.signal, (signal) => member.status(EMPTY_CID, { signal }))
      this.#refusing.delete(peer)
      this.#dueAt.set(peer, this.#now() + TRUST_RECHECK_INTERVALS.trusted)
    } catch (err) {
      if (isRefusal(err)) this.#refusing.add(peer)
    }
  }

  #forgetOthers(members: ReadonlySet<PeerId>): void {
    for (const peer of this.#dueAt.keys()) if (!members.has(peer)) this.#dueAt.delete(peer)
    for (const peer of this.#refusing) if (!members.has(peer)) this.#refusing.delete(peer)
  }

  #report(others: readonly PeerId[]): void {
    const { log, peerId, label, consensus, isFollower } = this.#components
    // No command restores the trust in a revoked peer, so a revoked peer logs no advice.
    if (consensus.isRevoked?.(peerId) === true) return
    const isWriter = (peer: PeerId): boolean => isFollower?.(peer) !== true
    const distrusted = takeUnreported(this.#reported.distrusted, this.distrusted(others)?.filter(isWriter) ?? [])
    if (distrusted.length > 0) {
      log.warn(
        `this peer does not trust ${distrusted.map(label).join(', ')}, so it ignores their changes. ` +
          `If you operate them, ${trustAdvice('this peer', distrusted, consensus.quorum !== undefined)}`
      )
    }
    const refusing = takeUnreported(this.#reported.refusing, this.refusing.filter(isWriter))
    if (refusing.length > 0) {
      log.warn(
        `this peer is not trusted by ${refusing.map(label).join(', ')}: changes made here may not reach them, and they do ` +
          `not report their pins. To fix that, ${trustAdvice('each of them', [peerId], consensus.quorum !== undefined)}`
      )
    }
  }
}

/**
 * Returns the peers that were not reported yet, and marks them as reported. Their number is limited, since a public
 * cluster may have any number of followers.
 */
function takeUnreported(reported: Set<PeerId>, peers: readonly PeerId[]): PeerId[] {
  const found = peers.filter((peer) => !reported.has(peer)).slice(0, MAX_TRUST_REPORTS - reported.size)
  for (const peer of found) reported.add(peer)
  return found
}
