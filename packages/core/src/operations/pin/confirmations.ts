import { cidToText, hasAcceptedLoss, plainReason } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { isRefusal } from '@ipfs-cluster/gorpc'
import { messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pMapIterable } from 'p-map'
import { removalOf, convertedPinsOf } from '../../state/child-pin-metadata.ts'
import type { StorageTrust } from '../../allocation/allocator/index.ts'
import type { ReleaseCheck } from '../../tracker/index.ts'
import { isPinnedEverywhere } from '../../state/index.ts'
import { MEMBER_TIMEOUT } from '../../members/defaults.ts'
import type { Member, Proof } from '../../members/member.ts'
import type { MetaPinSources } from '../../content/meta-pins.ts'
import { shardsOfClusterDag } from '../../content/meta-pins.ts'

/** The number of shards whose peers are queried at the same time. */
const SHARDS_AT_ONCE = 8

const SHARED_NODE = 'an allocated peer uses the IPFS node of this peer. Give each peer its own node'

/** The reason why the minimum number of replicas of a pin is not confirmed. */
export interface Unconfirmed {
  readonly reason: string
  /** True if a peer did not respond because it does not trust this one. */
  readonly isRefused: boolean
  /** True if a peer has tried to pin the content, and failed. @default false */
  readonly hasError?: boolean
  /** True if so many peers have failed that the others cannot provide the minimum. @default false */
  readonly isFailed?: boolean
}

export interface ConfirmOptions extends AbortOptions {
  /** Called with the number of blocks that a peer has fetched so far. Go peers do not report it. */
  onProgress?: ((peer: PeerId, blocks: number) => void) | undefined
  /** The number of replicas that the pin, or each shard, needs. @default the minimum of the pin */
  replicas?: number | undefined
  /**
   * The check of the blocks that each peer performs. Use `none` if no removal depends on the result, and `verification`
   * for a release of the same content.
   *
   * @default 'sample'
   */
  proof?: Proof
  /**
   * Counts replicas that lack blocks whose loss is accepted. Never use it for a request, or to remove other content.
   *
   * @default false
   */
  toleratesLoss?: boolean
  /** ID of the IPFS node that is about to unpin the content. @default none */
  releasingNode?: string | undefined
}

export interface ConfirmationsComponents extends MetaPinSources {
  /** Peers that are online, this one first. */
  livePeers(): readonly PeerId[]
  /** Peers whose replicas of pins for every peer never count, even if they are trusted. */
  volunteers(): readonly PeerId[]
  isTrusted(peer: PeerId): boolean
  isTrustedToStore: StorageTrust
  /** See `PeerDirectory.isSupplementary`. @default false for all peers */
  isSupplementary?: StorageTrust
  member(peer: PeerId): Pick<Member, 'status'>
  /** Name of a peer for messages. */
  nameOf(peer: PeerId): string
}

/**
 * Queries peers for evidence that content is stored, before anything that could be its last replica is removed
 * (docs/dev/decisions/0047-safe-release.md).
 *
 * A confirmation is the status `pinned`, requested now. A peer of either implementation returns that only if its own
 * pinset allocates the CID to it, no operation is pending, and its IPFS node pins the content. Peers of this
 * implementation also sample or verify its blocks. Peers that share an IPFS node count once. A peer that waits to
 * release the content never confirms, and two peers cannot release it by relying on each other.
 */
export class Confirmations {
  readonly #components: ConfirmationsComponents

  constructor(components: ConfirmationsComponents) {
    this.#components = components
  }

  /**
   * Checks that a pin has reached its minimum number of replicas, at least one of them on a trusted peer. A pin for
   * every peer needs only the trusted replica, and a sharded pin needs every shard.
   *
   * @returns undefined if the replicas are confirmed
   */
  async confirm(pin: Pin, options: ConfirmOptions = {}): Promise<Unconfirmed | undefined> {
    if (pin.type === 'meta-pin') return this.#confirmShards(pin, options)
    if (isPinnedEverywhere(pin)) return this.#confirmAny(pin.cid, options)
    const replicationFactorMin = options.replicas ?? pin.replicationFactorMin
    return this.#confirmAllocated({ ...pin, replicationFactorMin }, options)
  }

  /** Applies the rule of {@link confirm} to the peers that have reported `pinned` for a pin that is not sharded. */
  isConfirmedBy(pin: Pin, holders: readonly PeerId[]): boolean {
    if (isPinnedEverywhere(pin)) {
      const volunteers = this.#components.volunteers()
      return holders.some((peer) => this.#components.isTrusted(peer) && !volunteers.includes(peer))
    }
    const allocated = this.#countedPeers(pin).filter((peer) => holders.includes(peer))
    return (
      allocated.length >= pin.replicationFactorMin &&
      allocated.some((peer) => this.#components.isTrustedToStore(peer, pin))
    )
  }

  #countedPeers(pin: Pin): PeerId[] {
    return [...new Set(pin.allocations)].filter((peer) => this.#components.isSupplementary?.(peer, pin) !== true)
  }

  async #confirmAllocated(pin: Pin, options: ConfirmOptions): Promise<Unconfirmed | undefined> {
    const needed = Math.max(1, pin.replicationFactorMin)
    const peers = this.#countedPeers(pin)
    const live = new Set(this.#components.livePeers())
    const down = peers.filter((peer) => !live.has(peer)).map((peer) => this.#obstacle(peer, 'down'))
    const up = peers.filter((peer) => live.has(peer))
    const queried = up.length < needed ? [] : up
    const nodes = new Set<string>()
    const responses = await Promise.all(queried.map((peer) => this.#query(peer, pin.cid, options, nodes)))
    if (nodes.has(options.releasingNode ?? '')) return summarize(SHARED_NODE)
    const obstacles = responses.filter((response) => response !== undefined)
    const holders = queried.filter((_, i) => responses[i] === undefined)
    if (this.isConfirmedBy(pin, holders)) return undefined
    if (holders.length >= needed) return summarize('only untrusted peers report a replica', [...down, ...obstacles])
    const count = queried.length === 0 ? `${needed} needed, ${up.length} up` : `${holders.length} of ${needed}`
    const errors = obstacles.filter(({ hasError }) => hasError).length
    const isFailed = errors > 0 && queried.length - errors < needed
    return { ...summarize(count, [...down, ...obstacles]), ...(isFailed && { isFailed }) }
  }

  async #confirmAny(cid: CID, options: ConfirmOptions): Promise<Unconfirmed | undefined> {
    const { replicas: needed = 1 } = options
    const obstacles: Unconfirmed[] = []
    const nodes = new Set<string>()
    const volunteers = new Set(this.#components.volunteers())
    for (const peer of this.#components.livePeers()) {
      if (!this.#components.isTrusted(peer) || volunteers.has(peer)) continue
      const obstacle = await this.#query(peer, cid, options, nodes)
      if (obstacle !== undefined) obstacles.push(obstacle)
      else if (nodes.size >= needed) return undefined
    }
    const isFailed = obstacles.length > 0 && obstacles.every(({ hasError }) => hasError)
    const count = nodes.size === 0 ? 'no trusted peer has a replica' : `${nodes.size} of ${needed}`
    return { ...summarize(count, obstacles), ...(isFailed && { isFailed }) }
  }

  async #confirmShards(
    { cid, reference }: Pin,
    { releasingNode: _, ...options }: ConfirmOptions
  ): Promise<Unconfirmed | undefined> {
    const { state } = this.#components
    const clusterDag = reference === null ? undefined : await state.get(reference, options)
    if (clusterDag === undefined) return summarize('its list of shards is not pinned')
    if (removalOf(clusterDag) !== undefined || convertedPinsOf(clusterDag).some((rootPin) => rootPin.equals(cid))) {
      return summarize('its shards are marked for removal')
    }
    const confirmShard = async (shard: CID): Promise<Unconfirmed | undefined> => {
      const pin = await state.get(shard, options)
      const result = pin?.type === 'shard-pin' ? await this.confirm(pin, options) : summarize('not pinned')
      return result && { ...result, reason: `shard ${cidToText(shard)}: ${result.reason}` }
    }
    try {
      const shards = shardsOfClusterDag(this.#components, clusterDag.cid, options)
      for await (const result of pMapIterable(shards, confirmShard, { concurrency: SHARDS_AT_ONCE }))
        if (result !== undefined) return result
    } catch (err) {
      options.signal?.throwIfAborted()
      return summarize(messageOf(err))
    }
    return this.#confirmAny(clusterDag.cid, options)
  }

  /**
   * @param nodes - the IPFS nodes that have confirmed so far. The node of `peer` is added if it confirms
   * @returns undefined if the peer confirms its replica
   */
  async #query(peer: PeerId, cid: CID, options: ConfirmOptions, nodes: Set<string>): Promise<Unconfirmed | undefined> {
    try {
      const member = this.#components.member(peer)
      const { proof = 'sample' } = options
      const info = await withDeadline(MEMBER_TIMEOUT, options.signal, (signal) => member.status(cid, { proof, signal }))
      if (hasAcceptedLoss(info) && options.toleratesLoss !== true)
        return { ...this.#obstacle(peer, `the replica lacks blocks: ${plainReason(info.error)}`), hasError: true }
      if (info.status === 'pinned' && info.cid.equals(cid)) {
        // An untrusted peer could name the node of another one, so it is counted by its own peer ID.
        const node = (this.#components.isTrusted(peer) && info.ipfsPeerId) || peer
        if (nodes.has(node)) return this.#obstacle(peer, 'shares its IPFS node with another peer')
        nodes.add(node)
        return undefined
      }
      // An untrusted peer could report progress forever, so only the progress of trusted peers counts.
      if (this.#components.isTrustedToStore(peer)) options.onProgress?.(peer, info.detail?.blocks ?? 0)
      return { ...this.#obstacle(peer, plainReason(info.error) || info.status), hasError: info.status === 'pin_error' }
    } catch (err) {
      options.signal?.throwIfAborted()
      if (isRefusal(err)) return { ...this.#obstacle(peer, 'does not trust this peer'), isRefused: true }
      return this.#obstacle(peer, messageOf(err))
    }
  }

  #obstacle(peer: PeerId, reason: string): Unconfirmed {
    return { reason: `${this.#components.nameOf(peer)}: ${reason}`, isRefused: false }
  }
}

function summarize(summary: string, obstacles: readonly Unconfirmed[] = []): Unconfirmed {
  const details = obstacles.length === 0 ? '' : ` (${obstacles.map(({ reason }) => reason).join('; ')})`
  return {
    reason: summary + details,
    isRefused: obstacles.some(({ isRefused }) => isRefused),
    ...(obstacles.some(({ hasError }) => hasError) && { hasError: true })
  }
}

/**
 * Lets a peer release content once its replicas are verified. Trusted peers do not respond to a follower, which
 * therefore releases after a grace period.
 *
 * @param gracePeriod - milliseconds; undefined for a peer that is not a follower
 */
export function releaseCheck(confirmations: Confirmations, gracePeriod: number | undefined): ReleaseCheck {
  return async (pin, { retainedFor, ...options }) => {
    const unconfirmed = await confirmations.confirm(pin, { ...options, proof: 'verification' })
    if (unconfirmed?.isRefused !== true || gracePeriod === undefined) return unconfirmed?.reason
    const left = Math.ceil((gracePeriod - retainedFor) / 1000)
    return left <= 0
      ? undefined
      : `a follower cannot request confirmations, so it releases the content in ${left} s at the earliest`
  }
}
