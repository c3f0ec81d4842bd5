/**
 * Moves erasure-coded shards away from peers that failed to pin them, or that store too many shards of one group.
 *
 * States: each scan surveys as many groups as fit into memory, and the next scan surveys other groups. A misplaced
 * shard gets a new peer, and its old peer is marked as leaving. The `moves` controller does the rest.
 *
 * Invariant: no move starts without a new peer.
 *
 * Restart: the survey starts again with the first groups.
 */
import { setImmediate } from 'node:timers/promises'
import { cidToText, emptyPin, leavingPeersOf, parseCid, PinTypeBits, UNDEFINED_CID } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { findMisplaced } from '@ipfs-cluster/erasure'
import type { ShardSite } from '@ipfs-cluster/erasure'
import { messageOf, paced } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { failureDomainsOf } from '../../allocation/failure-domains.ts'
import { exclusionOf } from '../../allocation/policies/index.ts'
import { cidOfKey, keyOfCid } from '../../state/cid-key.ts'
import type { CidKey } from '../../state/cid-key.ts'
import { isCodedShard, policyNameOf } from '../../state/index.ts'
import type { Attempt, Controller, Resync } from '../runtime/index.ts'
import { MAX_DAMAGED_GROUPS, MAX_FAILED_SHARDS, MAX_GROUPS, MAX_RELOCATIONS } from './defaults.ts'
import type { RepairComponents } from './interface.ts'
import type { PeerFinder } from './peer-finder.ts'
import type { PeerStates } from './peer-states.ts'
import type { Reallocator } from './reallocator.ts'

interface SurveyComponents extends RepairComponents {
  states: PeerStates
  reallocator: Pick<Reallocator, 'relocate'>
}

/**
 * Milliseconds after which a finding is not retried, because it may be outdated. The next scan repeats a finding that
 * still holds.
 */
const MAX_AGE = 60_000

/** A shard that should be moved away from a peer. */
interface MisplacedShard {
  readonly cid: CID
  readonly peer: PeerId
}

interface Copy {
  readonly key: CidKey
  readonly peer: PeerId
}

/** The shards of an erasure-coded group that the scan has seen. */
interface Group {
  /** The replicas of the group's index shard: one more than the number of shards that may be lost. */
  readonly index: Copy[]
  /** The data and parity shards of the group. */
  readonly shards: Copy[]
  /** The name of the group's placement policy. */
  readonly policy: string | undefined
}

/**
 * Reads only pins, since a shard references its index shard. Each queue key consists of a CID and the peer to leave.
 */
export class ShardSurvey implements Controller {
  readonly name = 'shard-placement'
  readonly concurrency = 1
  readonly #components: SurveyComponents
  readonly #finder: PeerFinder
  readonly #log: Logger
  #groups = new Map<CidKey, Group>()
  /** Number of groups in this scan. */
  #groupCount = 0
  /** Number of scans that it takes to check all groups. */
  #scans = 1
  /** Sequence number of this scan. */
  #scan = 0

  constructor(components: SurveyComponents, finder: PeerFinder, log: Logger) {
    this.#components = components
    this.#finder = finder
    this.#log = log
  }

  async *keys({ scan, signal }: Resync): AsyncGenerator<string> {
    this.#groups = new Map()
    this.#groupCount = 0
    await scan((views) => {
      const shards = views.filter(({ type }) => type === 'shard-pin').map((view) => view.decode())
      for (const shard of shards) if (isCodedShard(shard)) this.#record(shard)
    })
    for await (const { cid, peer } of this.#misplaced({ signal })) yield `${cidToText(cid)} ${peer}`
  }

  async reconcile(key: string, { signal, age }: Attempt): Promise<void> {
    const [cid = '', peer = ''] = key.split(' ')
    if (age() < MAX_AGE) await this.#components.reallocator.relocate(parseCid(cid), peer, { signal })
  }

  /**
   * Returns the lost shards of groups that have lost more than one shard, most endangered group first. They are
   * repaired before the other lost shards, of which there may be many.
   */
  async endangered(options: AbortOptions): Promise<CID[]> {
    const { consensus, states } = this.#components
    const down = new Set(states.down(performance.now(), true))
    const lost = new Map<CidKey, CidKey[]>()
    if (down.size < 2) return []
    const shards = consensus.state.list({ ...options, types: PinTypeBits['shard-pin'] })
    for await (const { cid, reference, allocations } of paced(shards, options)) {
      // A shard that is being rebuilt on another peer is still allocated to the peer that is down.
      if (reference === null || allocations?.some((peer) => down.has(peer)) !== true) continue
      const key = keyOfCid(reference)
      const ofGroup = lost.get(key) ?? []
      ofGroup.push(keyOfCid(cid))
      if (lost.size < MAX_DAMAGED_GROUPS) lost.set(key, ofGroup)
    }
    const endangered = [...lost.values()].filter(({ length }) => length > 1).sort((a, b) => b.length - a.length)
    return endangered.flat().map(cidOfKey)
  }

  /**
   * Shards that should be moved, according to the last scan: shards of a group that one failure could destroy together,
   * because there were too few peers or a Go peer has allocated them, and lost shards on peers that cannot rebuild
   * them.
   */
  async *#misplaced(options: AbortOptions): AsyncGenerator<MisplacedShard, void, undefined> {
    const groups = this.#groups
    this.#groups = new Map()
    this.#scans = Math.ceil(this.#groupCount / MAX_GROUPS) || 1
    this.#scan++
    if (this.#groupCount === 0) return
    for (const peer of this.#components.states.online()) yield* this.#failedOn(peer, options)
    yield* this.#crowded(groups, options)
  }

  #record({ cid, reference, allocations, replicationFactorMax, metadata }: Pin): void {
    const indexShard = reference ?? cid
    if (reference === null) this.#groupCount++
    if (lastBytes(indexShard) % this.#scans !== this.#scan % this.#scans) return
    const groupKey = keyOfCid(indexShard)
    const group = this.#groups.get(groupKey) ?? { index: [], shards: [], policy: policyNameOf({ metadata }) }
    const key = keyOfCid(cid)
    // While a shard is moved, its new peer is first.
    const replicas = (allocations ?? []).slice(0, replicationFactorMax).map((peer) => ({ key, peer }))
    if (reference === null) group.index.push(...replicas)
    else group.shards.push(...replicas)
    if (this.#groups.size < 2 * MAX_GROUPS) this.#groups.set(groupKey, group)
  }

  async *#crowded(
    groups: ReadonlyMap<CidKey, Group>,
    options: AbortOptions
  ): AsyncGenerator<MisplacedShard, void, undefined> {
    const { policies } = this.#components
    const peers = policies.peers()
    const sites = await this.#finder.sites(emptyPin(UNDEFINED_CID), options)
    const domainsOf = failureDomainsOf(this.#components)
    const misplacedOf = (replicas: readonly Copy[], able: readonly ShardSite[], limit: number): Copy[] => {
      const places = replicas.map(({ peer }): ShardSite => ({ peer, domains: domainsOf(peer) }))
      return findMisplaced(places, able, limit).flatMap((i) => replicas.slice(i, i + 1))
    }
    let left = MAX_RELOCATIONS
    for (const [groupKey, { index, shards, policy: name }] of groups) {
      const limit = index.length - 1
      // A group with too few shards may be in the middle of an add or a removal, so it is skipped.
      if (limit < 1 || shards.length < 2) continue
      await setImmediate()
      const policy = policies.find(name)
      const able = sites.filter(
        ({ peer }) => policy === undefined || exclusionOf(policy, peers.get(peer)) === undefined
      )
      const misplaced = [...misplacedOf(shards, able, limit), ...misplacedOf(index, able, limit)]
      if (misplaced.length === 0 || !this.#components.coordination.isCoordinator(cidOfKey(groupKey))) continue
      for (const { key, peer } of misplaced) yield { cid: cidOfKey(key), peer }
      left -= misplaced.length
      if (left <= 0) return
    }
  }

  /**
   * Yields the shards that a peer failed to pin, because its disk is full, or because they are lost and it cannot
   * rebuild them.
   */
  async *#failedOn(peer: PeerId, options: AbortOptions): AsyncGenerator<MisplacedShard, void, undefined> {
    const { consensus, states } = this.#components
    let left = MAX_FAILED_SHARDS
    try {
      for await (const cid of this.#components.failedPins(peer, options)) {
        if (left === 0) return
        left--
        const pin = await consensus.state.get(cid, options)
        if (pin === undefined || !isCodedShard(pin) || pin.allocations?.includes(peer) !== true) continue
        // A shard stays if one of its peers is expected back with it.
        const peerStates = pin.allocations.map((each) => states.get(each, performance.now(), true))
        if (peerStates.includes('expected')) continue
        const hasCopy = pin.allocations.some((each) => each !== peer && states.isOnline(each))
        if (!hasCopy && !(await this.canBeRebuilt(pin, options))) continue
        // The failure of a leaving peer is from before the move, when the shard may have had no copy to fetch.
        const couldFetch = hasCopy && !leavingPeersOf(pin).includes(peer)
        if (couldFetch || this.#components.canRebuild(peer)) this.#finder.onShardFailure(peer)
        yield { cid, peer }
      }
    } catch (err) {
      options.signal?.throwIfAborted()
      this.#log.debug(`could not get the failed pins of ${peer}: ${messageOf(err)}`)
    }
  }

  /** True if enough other shards can be read. Otherwise another peer would fail as well. */
  async canBeRebuilt(pin: Pin, options: AbortOptions): Promise<boolean> {
    const { states } = this.#components
    const group = await this.#components.neighbours(pin, options)
    const readable = group?.holders.filter((peers) => peers.some((peer) => states.isOnline(peer))) ?? []
    return group !== undefined && readable.length >= group.needed
  }
}

/** A number that distributes CIDs evenly. */
function lastBytes({ multihash: { digest } }: CID): number {
  return 256 * (digest.at(-2) ?? 0) + (digest.at(-1) ?? 0)
}
