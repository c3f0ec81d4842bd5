import { cidToText, countedPeersOf, evidenceOf, shortfallOf, statusReason, verdictOf } from '@ipfs-cluster/api'
import type { EvidenceOptions, PeerId, PeerRole, Pin, Replica, Verdict } from '@ipfs-cluster/api'
import { isRefusal } from '@ipfs-cluster/gorpc'
import { messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pMapIterable } from 'p-map'
import { removalOf, convertedPinsOf } from '../../state/child-pin-metadata.ts'
import type { ReleaseCheck } from '../../tracker/index.ts'
import { isPinnedEverywhere } from '../../state/index.ts'
import { MEMBER_TIMEOUT } from '../../members/defaults.ts'
import type { Member, Proof } from '../../members/member.ts'
import { rolesFrom } from '../../members/status/counted-peers.ts'
import type { RoleSources } from '../../members/status/counted-peers.ts'
import type { MetaPinSources } from '../../content/meta-pins.ts'
import { shardsOfClusterDag } from '../../content/meta-pins.ts'

/** The number of shards whose peers are queried at the same time. */
const SHARDS_AT_ONCE = 8

const NO_REPLICA = 'no trusted peer has a replica'
const SHARED_NODE = 'an allocated peer uses the IPFS node of this peer. Give each peer its own node'

/** The reason why the minimum number of replicas of a pin is not confirmed. */
export interface Unconfirmed {
  readonly reason: string
  readonly state: Verdict['state']
  /** True if a peer did not respond because it does not trust this one. */
  readonly isRefused: boolean
  /** True if a peer has tried to pin the content, and failed. @default false */
  readonly hasError?: boolean
}

/** A replica, with the reason if it is not confirmed. */
interface Reply extends Replica {
  readonly reason: string
  readonly isRefused?: boolean
}

export interface ConfirmOptions extends AbortOptions, EvidenceOptions {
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
  /** ID of the IPFS node that is about to unpin the content. @default none */
  releasingNode?: string | undefined
}

export interface ConfirmationsComponents extends MetaPinSources, RoleSources {
  /** Peers that are online, this one first. */
  livePeers(): readonly PeerId[]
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
    const isEverywhere = isPinnedEverywhere(pin)
    const required = { replicationFactorMin: options.replicas ?? pin.replicationFactorMin }
    const live = this.#components.livePeers()
    const counted = isEverywhere ? { ...pin, allocations: null } : pin
    const replies = countedPeersOf(counted, isEverywhere ? live : [], this.roles()).map((each): Reply => {
      const isUp = live.includes(each.peer)
      return { ...each, node: '', evidence: isUp ? 'pending' : 'unknown', reason: 'down' }
    })
    const up = replies.filter(({ evidence }) => evidence === 'pending')
    const { needed } = verdictOf(required, replies)
    if (up.length < needed && !isEverywhere)
      return this.#explain(
        { ...verdictOf(required, replies), pending: [] },
        replies,
        `${needed} needed, ${up.length} up`
      )
    // A pin for every peer needs few of them, so they are queried in turn.
    for (const batch of isEverywhere ? up.map((each) => [each]) : [up]) {
      await Promise.all(batch.map(async (reply) => Object.assign(reply, await this.#query(reply, pin.cid, options))))
      // An untrusted peer could name the node of this one, to keep it from releasing.
      if (!isEverywhere && batch.some((each) => each.isTrusted && isOnNode(each, options.releasingNode)))
        return unconfirmed(SHARED_NODE, 'failed')
      if (verdictOf(required, replies).state === 'stored') return undefined
    }
    const verdict = verdictOf(required, replies)
    return this.#explain(verdict, replies, isEverywhere && verdict.count === 0 ? NO_REPLICA : undefined)
  }

  #explain(verdict: Verdict, replies: readonly Reply[], summary: string | undefined): Unconfirmed {
    const reasonOf = (peer: PeerId): string => replies.find((each) => each.peer === peer)?.reason ?? ''
    return {
      reason: shortfallOf(verdict, (peer) => this.#components.nameOf(peer), reasonOf, summary),
      state: verdict.state,
      isRefused: replies.some(({ isRefused }) => isRefused === true),
      ...(verdict.missing.length > 0 && { hasError: true })
    }
  }

  /** Returns a function that tells how the replicas of a peer count. */
  roles(): (peer: PeerId) => PeerRole | undefined {
    return rolesFrom(this.#components)
  }

  async #confirmShards(
    { cid, reference }: Pin,
    { releasingNode: _, ...options }: ConfirmOptions
  ): Promise<Unconfirmed | undefined> {
    const { state } = this.#components
    const clusterDag = reference === null ? undefined : await state.get(reference, options)
    if (clusterDag === undefined) return unconfirmed('its list of shards is not pinned', 'pending')
    if (removalOf(clusterDag) !== undefined || convertedPinsOf(clusterDag).some((rootPin) => rootPin.equals(cid))) {
      return unconfirmed('its shards are marked for removal', 'pending')
    }
    const confirmShard = async (shard: CID): Promise<Unconfirmed | undefined> => {
      const pin = await state.get(shard, options)
      const result = pin?.type === 'shard-pin' ? await this.confirm(pin, options) : unconfirmed('not pinned', 'pending')
      return result && { ...result, reason: `shard ${cidToText(shard)}: ${result.reason}` }
    }
    try {
      const shards = shardsOfClusterDag(this.#components, clusterDag.cid, options)
      for await (const result of pMapIterable(shards, confirmShard, { concurrency: SHARDS_AT_ONCE }))
        if (result !== undefined) return result
    } catch (err) {
      options.signal?.throwIfAborted()
      return unconfirmed(messageOf(err), 'unknown')
    }
    return this.confirm(clusterDag, options)
  }

  async #query({ peer, isTrusted }: Reply, cid: CID, options: ConfirmOptions): Promise<Partial<Reply>> {
    try {
      const member = this.#components.member(peer)
      const { proof = 'sample' } = options
      const info = await withDeadline(MEMBER_TIMEOUT, options.signal, (signal) => member.status(cid, { proof, signal }))
      const evidence = info.cid.equals(cid) ? evidenceOf(info, options) : 'unknown'
      // An untrusted peer could report progress forever, so only the progress of trusted peers counts.
      if (isTrusted && evidence !== 'held') options.onProgress?.(peer, info.detail?.blocks ?? 0)
      return { evidence, node: info.ipfsPeerId, reason: statusReason(info) }
    } catch (err) {
      options.signal?.throwIfAborted()
      const isRefused = isRefusal(err)
      return { evidence: 'unknown', isRefused, reason: isRefused ? 'does not trust this peer' : messageOf(err) }
    }
  }
}

function isOnNode({ evidence, node }: Replica, id: string | undefined): boolean {
  return evidence === 'held' && Boolean(id) && node === id
}

function unconfirmed(reason: string, state: Verdict['state']): Unconfirmed {
  return { reason, state, isRefused: false }
}

/**
 * Lets a peer release content once its replicas are verified. Trusted peers do not respond to a follower, which
 * therefore releases after a grace period.
 *
 * @param gracePeriod - milliseconds; undefined for a peer that is not a follower
 */
export function releaseCheck(confirmations: Confirmations, gracePeriod: number | undefined): ReleaseCheck {
  return async (pin, { retainedFor, ...options }) => {
    const result = await confirmations.confirm(pin, { ...options, proof: 'verification' })
    if (result?.isRefused !== true || gracePeriod === undefined) return result?.reason
    const left = Math.ceil((gracePeriod - retainedFor) / 1000)
    return left <= 0
      ? undefined
      : `a follower cannot request confirmations, so it releases the content in ${left} s at the earliest`
  }
}
