/**
 * Connects a follower to a few other followers (docs/dev/decisions/0080-crowds-of-followers.md). Connected followers
 * exchange their pings, by which `IpfsSwarm` connects their IPFS nodes. The network closes surplus connections.
 *
 * An idle follower looks for {@link WANTED_NEIGHBORS}, and ever more rarely. While it waits for content, it dials the
 * other holders of that pin, and then further followers, any of which can store the only replica.
 */
import { TrackerStatusBits } from '@ipfs-cluster/api'
import type { Id, PeerId, Pin } from '@ipfs-cluster/api'
import { backoff, messageOf, RepeatingTask, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import { trustsAll } from '../network/index.ts'
import type { PinTracker } from '../tracker/interface.ts'
import { MAX_WANTED_HOLDERS, MEMBER_TIMEOUT, NEIGHBOR_BACKOFF, WANTED_NEIGHBORS } from './defaults.ts'
import type { Member } from './member.ts'

export interface NeighborSearchComponents {
  log: Logger
  peerId: PeerId
  isTrusted: (peer: PeerId) => boolean
  connectedPeers: () => readonly PeerId[]
  /** A call dials the member, if necessary. */
  member: (peer: PeerId) => Pick<Member, 'id'>
  tracker: Pick<PinTracker, 'statusAll' | 'operationTotals'>
  /** Milliseconds since some fixed time. */
  now?: () => number
}

type Mode = keyof typeof NEIGHBOR_BACKOFF

export class NeighborSearch implements Startable {
  readonly #components: NeighborSearchComponents
  readonly #now: () => number
  readonly #task: RepeatingTask
  /** The untrusted peers that share a pin with this peer, and were not dialed since. */
  readonly #holders = new Set<PeerId>()
  /** The searches since the mode was last unnecessary, and the time of the next one. */
  readonly #schedules = new Map<Mode, { searches: number; dueAt: number }>()
  #wasFetching = false

  /** @param interval - milliseconds between two checks */
  constructor(components: NeighborSearchComponents, interval: number) {
    this.#components = components
    this.#now = components.now ?? ((): number => performance.now())
    this.#task = new RepeatingTask({
      name: 'neighbor-search',
      delay: interval,
      interval,
      run: (signal) => this.search({ signal }),
      onError: (err) => components.log.debug(`could not look for other followers: ${messageOf(err)}`)
    })
  }

  afterStart(): void {
    this.#task.start()
  }

  async stop(): Promise<void> {
    await this.#task.stop()
  }

  /** Notes the other holders of a pin of this peer. Each side dials, because either can be behind NAT. */
  onPut({ allocations }: Pick<Pin, 'allocations'>): void {
    const { peerId, isTrusted } = this.#components
    if (allocations?.includes(peerId) !== true) return
    for (const peer of allocations)
      if (peer !== peerId && !isTrusted(peer) && this.#holders.size < MAX_WANTED_HOLDERS) this.#holders.add(peer)
  }

  /** Dials some followers, if that is due. */
  async search(options: AbortOptions = {}): Promise<void> {
    const { isTrusted, connectedPeers, tracker } = this.#components
    if (trustsAll(isTrusted)) return
    const connected = connectedPeers()
    const missing = WANTED_NEIGHBORS - connected.filter((peer) => !isTrusted(peer)).length
    // Most pins arrive from a trusted peer before the next check.
    const isFetching = tracker.operationTotals().inProgress > 0
    const isWaiting = this.#isDue('fetching', isFetching && this.#wasFetching)
    const isLonely = this.#isDue('idle', missing > 0 && connected.some(isTrusted))
    this.#wasFetching = isFetching
    if (isWaiting) for await (const info of tracker.statusAll(TrackerStatusBits.pinning, options)) this.onPut(info)

    for (const peer of connected) this.#holders.delete(peer)
    const holders = [...this.#holders].slice(0, WANTED_NEIGHBORS)
    for (const peer of holders) this.#holders.delete(peer)
    const count = isWaiting ? WANTED_NEIGHBORS : missing
    const others = isWaiting || isLonely ? (await this.#candidates(connected, options)).slice(0, count) : []
    await Promise.all([...holders, ...others].map((peer) => this.#idOf(peer, options)))
  }

  /** True if a search is necessary, and its backoff has passed. The backoff then grows. */
  #isDue(mode: Mode, isNecessary: boolean): boolean {
    const { searches = 0, dueAt = -Infinity } = this.#schedules.get(mode) ?? {}
    if (dueAt > this.#now() && (isNecessary || mode === 'idle')) return false
    if (!isNecessary) this.#schedules.delete(mode)
    else
      this.#schedules.set(mode, {
        searches: searches + 1,
        dueAt: this.#now() + backoff(searches + 1, NEIGHBOR_BACKOFF[mode], Math.random())
      })
    return isNecessary
  }

  /** Asks a trusted peer for other followers. @returns them in random order, with those that have an address first */
  async #candidates(connected: readonly PeerId[], options: AbortOptions): Promise<PeerId[]> {
    const { peerId, isTrusted } = this.#components
    const trusted = connected.filter(isTrusted)
    const source = trusted[Math.floor(Math.random() * trusted.length)]
    const id = source === undefined ? undefined : await this.#idOf(source, options)
    const addressed = new Set(id?.clusterPeersAddresses?.map((address) => address.slice(address.lastIndexOf('/') + 1)))
    return (id?.clusterPeers ?? [])
      .filter((peer) => peer !== peerId && !isTrusted(peer) && !connected.includes(peer))
      .map((peer) => ({ peer, rank: Math.random() + Number(!addressed.has(peer)) }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ peer }) => peer)
  }

  /** @returns undefined if the member does not respond */
  #idOf(peer: PeerId, options: AbortOptions): Promise<Id | undefined> {
    const { member, log } = this.#components
    return withDeadline(MEMBER_TIMEOUT, options.signal, (signal) => member(peer).id({ signal })).catch(
      (err: unknown) => {
        log.debug(`could not reach ${peer}: ${messageOf(err)}`)
        return undefined
      }
    )
  }
}
