import { cidToText, isHeld, obstaclesOf, peersWith, replicasOf, shortfallOf, verdictOf } from '@ipfs-cluster/api'
import type { EvidenceOptions, PeerId, Pin, PinInfo, Replica, ReportedPin, Verdict } from '@ipfs-cluster/api'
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
import type { SettlingReplicas } from '../../members/status/settling-replicas.ts'
import { rolesOf } from '../../members/status/counted-peers.ts'
import type { RoleSources } from '../../members/status/counted-peers.ts'
import type { MetaPinSources } from '../../content/meta-pins.ts'
import { shardsOfClusterDag } from '../../content/meta-pins.ts'
import type { AcceptedPins } from '../../content/replicas/index.ts'
import { pinKey } from '../../state/codec/index.ts'

/** The number of shards whose peers are queried at the same time. */
const SHARDS_AT_ONCE = 8

const SHARED_NODE = 'an allocated peer uses the IPFS node of this peer. Give each peer its own node'

/** The reason why the minimum number of replicas of a pin is not confirmed. */
export interface Unconfirmed {
  readonly reason: string
  readonly state: Verdict['state']
  /** True if a peer did not respond because it does not trust this one. */
  readonly isRefused: boolean
  /** True if a peer has tried to pin the content, and failed. @default false */
  readonly hasError?: boolean
  /** True if a complete replica counts only after a wait. @default false */
  readonly isSettling?: boolean
}

type PeerMap = Record<PeerId, ReportedPin['peerMap'][PeerId] & { readonly isRefused?: boolean }>

const DOWN = { status: 'cluster_error', error: 'down' }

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
  /** True if a removal follows at once, so that settling replicas do not count. @default true for a `verification` */
  needsDurable?: boolean
  /** ID of the IPFS node that is about to unpin the content. @default none */
  releasingNode?: string | undefined
}

export interface ConfirmationsComponents extends MetaPinSources, RoleSources {
  /** Peers that are online, this one first. */
  livePeers(): readonly PeerId[]
  member(peer: PeerId): Pick<Member, 'status'>
  accepted: Pick<AcceptedPins, 'onStatus'>
  settling: Pick<SettlingReplicas, 'status' | 'isSettling'>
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
    const live = this.#components.livePeers()
    const peerMap: PeerMap = {}
    for (const peer of isEverywhere ? live : (pin.allocations ?? [])) peerMap[peer] = DOWN
    let verdict = this.judge(pin, peerMap, options)
    const up = verdict.replicas.filter(({ peer }) => live.includes(peer))
    // A query can cost a verification, so none is sent in vain. A pin for every peer needs few, which are sent in turn.
    if (up.length < verdict.needed && !isEverywhere) {
      const down = obstaclesOf({ ...verdict, replicas: verdict.replicas.filter((each) => !up.includes(each)) })
      const reason = `${verdict.needed} needed, ${up.length} up`
      return down.length === 0
        ? unconfirmed(reason, 'pending')
        : unconfirmed(`${reason} (${down.join('; ')})`, 'unknown')
    }
    for (const batch of isEverywhere ? up.map((each) => [each]) : [up]) {
      await Promise.all(batch.map(async (each) => (peerMap[each.peer] = await this.#query(each, pin.cid, options))))
      verdict = this.judge(pin, peerMap, options)
      // Only trusted peers are considered, because another one could name this node to keep it from releasing.
      const isOwn = ({ node, standing }: Verdict['replicas'][number]): boolean =>
        standing === 'held' && node !== '' && node === options.releasingNode
      if (!isEverywhere && verdict.replicas.some(isOwn)) return unconfirmed(SHARED_NODE, 'failed')
      if (verdict.state === 'stored') return undefined
    }
    const isRefused = Object.values(peerMap).some((each) => each.isRefused === true)
    const hasError = peersWith(verdict, 'missing').length > 0
    const isSettling = this.#components.settling.isSettling(pin.cid, Object.keys(peerMap))
    return {
      reason: shortfallOf(verdict),
      state: verdict.state,
      isRefused,
      ...(hasError && { hasError }),
      ...(isSettling && { isSettling })
    }
  }

  /** The verdict on a pin that is not sharded, given the statuses of its peers. */
  judge(pin: Pin, peerMap: ReportedPin['peerMap'], options: ConfirmOptions = {}): Verdict {
    const allocations = isPinnedEverywhere(pin) ? null : pin.allocations
    const peerRoles = rolesOf(this.#components, Object.keys(peerMap))
    const replicas = replicasOf({ ...pin, allocations, peerMap, peerRoles }, options)
    const named = replicas.map((each) => ({ ...each, name: this.#components.nameOf(each.peer) }))
    return verdictOf({ replicationFactorMin: options.replicas ?? pin.replicationFactorMin }, named)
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
    // All shards settle at the same time, so a settling one does not end the queries.
    let settling: Unconfirmed | undefined
    try {
      const shards = shardsOfClusterDag(this.#components, clusterDag.cid, options)
      for await (const result of pMapIterable(shards, confirmShard, { concurrency: SHARDS_AT_ONCE })) {
        if (result !== undefined && result.isSettling !== true) return result
        settling ??= result
      }
    } catch (err) {
      options.signal?.throwIfAborted()
      return unconfirmed(messageOf(err), 'unknown')
    }
    return (await this.confirm(clusterDag, options)) ?? settling
  }

  async #query({ peer, isTrusted }: Replica, cid: CID, options: ConfirmOptions): Promise<PeerMap[PeerId]> {
    try {
      const member = this.#components.member(peer)
      const { proof = 'sample', needsDurable = proof === 'verification' } = options
      const query = async (): Promise<PinInfo> => {
        const status = await withDeadline(MEMBER_TIMEOUT, options.signal, (signal) =>
          member.status(cid, { proof, signal })
        )
        if (status.cid.equals(cid)) this.#components.accepted.onStatus(pinKey(cid), peer, status)
        return status
      }
      const info = await (needsDurable ? this.#components.settling.status(peer, cid, query) : query())
      // An untrusted peer could report progress forever, so only the progress of trusted peers counts.
      if (isTrusted && !isHeld(info, options)) options.onProgress?.(peer, info.detail?.blocks ?? 0)
      return info.cid.equals(cid) ? info : { ...DOWN, error: 'returned the status of another CID' }
    } catch (err) {
      options.signal?.throwIfAborted()
      return { ...DOWN, isRefused: isRefusal(err), error: isRefusal(err) ? 'does not trust this peer' : messageOf(err) }
    }
  }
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
