/**
 * Verifies replicas on which another peer wants to rely, before it releases its own
 * (docs/dev/decisions/0047-safe-release.md).
 *
 * A request starts the verification, which continues in the background. The releasing peer repeats its request until
 * there is a result. The walk repairs damage from that peer, which still retains the content.
 *
 * Restart: results are only in memory, so the next request verifies the replica again.
 */
import { ClusterError } from '@ipfs-cluster/api'
import { FingerprintSet } from '@ipfs-cluster/dag'
import { abortable, messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions, EventSource, Startable } from '@ipfs-cluster/runtime'
import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import { isUnknownCommand } from '../../ipfs/index.ts'
import type { IpfsConnector } from '../../ipfs/index.ts'
import { pinKey } from '../../state/codec/index.ts'
import type { PinTrackerEvents } from '../../tracker/index.ts'
import type { LocalReplicas } from './local-replicas.ts'
import type { VerifiedBlocks } from './replica-walk.ts'

const MINUTE = 60_000

/** Milliseconds for which a request waits for the result. Shorter than the timeout of the caller. */
const WAIT = 8000

/**
 * Milliseconds for which a result counts: after its last use, and at most. The release of a sharded pin needs the
 * results of all its shards at the same time.
 */
const LIFETIME = { unused: 30 * MINUTE, max: 24 * 60 * MINUTE }
const MAX_RESULTS = 50_000

/** Maximum number of verifications that are running or queued. */
const MAX_PENDING = 256

/**
 * Limits of the cache of verified leaves and subtrees, which pins that share them need not read again. The cache takes
 * up to 12 MiB.
 */
const LEAVES = { count: 500_000, age: 10 * MINUTE }

const VERIFYING = 'verifying the blocks of its replica'

export interface ReplicaProofsComponents {
  replicas: Pick<LocalReplicas, 'verify'>
  ipfs: Pick<IpfsConnector, 'isCluster' | 'getBlock'>
  damage: EventSource<{ damage: string }>
  events: EventSource<Pick<PinTrackerEvents, 'pin:released'>>
}

export class ReplicaProofs implements Startable {
  readonly #components: ReplicaProofsComponents
  readonly #stopping = new AbortController()
  readonly #pending = new Map<string, Promise<void>>()
  /** Keys of the pending verifications whose replica was released meanwhile. */
  readonly #outdated = new Set<string>()
  /** The running visit of each block, by pin key. The promises never reject. */
  readonly #visits = new Map<string, Promise<unknown>>()
  /** The results of verifications, by pin key. Times are on the clock of `performance.now`. */
  readonly #results = new LRUCache<string, { at: number; usedAt?: number; error: string }>({ max: MAX_RESULTS })
  #leaves = { set: new FingerprintSet(), since: 0 }
  /**
   * Increases when the leaves become invalid. A walk that began earlier adds none, since it may have read them before.
   */
  #epoch = 0

  constructor(components: ReplicaProofsComponents) {
    this.#components = components
    // Other pins can share the damaged block, so all cached results are discarded.
    components.damage.on('damage', () => {
      this.#results.clear()
      this.#forgetLeaves()
    })
    // If a released pin returns, or another one shares its leaves, the node may store new, unverified copies of the
    // blocks. Its result and the verified leaves are therefore discarded.
    components.events.on('pin:released', ({ cid }) => {
      const key = pinKey(cid)
      this.#results.delete(key)
      if (this.#pending.has(key)) this.#outdated.add(key)
      this.#forgetLeaves()
    })
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    await Promise.all(this.#pending.values())
  }

  /** @returns why the replica of a pin does not count yet; undefined if all its blocks were verified lately */
  async whyUnverified(cid: CID, options: AbortOptions = {}): Promise<string | undefined> {
    const key = pinKey(cid)
    if (this.#resultOf(key) === undefined) {
      if (!(await this.#servesBlocks(cid, options))) return undefined
      const verified = this.#pending.get(key) ?? this.#begin(cid, key)
      await withDeadline(WAIT, options.signal, (signal) => abortable(verified, { signal })).catch(() =>
        options.signal?.throwIfAborted()
      )
    }
    const result = this.#resultOf(key)
    if (result === undefined) return VERIFYING
    if (result.error === '') return undefined
    // A failure is not cached, so that the next request verifies the replica again.
    this.#results.delete(key)
    return `cannot verify its replica: ${result.error}`
  }

  /** Records that the IPFS node has just fetched and verified every block of a pin that is moving to this peer. */
  onFetched(cid: CID): void {
    const now = performance.now()
    this.#results.set(pinKey(cid), { at: now, usedAt: now, error: '' })
  }

  /**
   * Verifies a pin for as long as that takes. Skips one that the IPFS node lacks. Damage is repaired, or recorded.
   *
   * @throws ClusterError if the blocks cannot be read
   */
  async verify(cid: CID, options: AbortOptions): Promise<void> {
    if (!(await this.#servesBlocks(cid, options))) return
    await this.#walk(cid, options).catch((err: unknown) => {
      if (!(err instanceof ClusterError) || err.code !== 'ERR_NOT_PINNED') throw err
    })
  }

  /**
   * True if the blocks of the IPFS node can be verified. False for a node without block commands, and for a child
   * cluster, which reads from only one of its nodes. Their `pinned` status counts unverified, as with a Go peer.
   */
  async #servesBlocks(cid: CID, options: AbortOptions): Promise<boolean> {
    const { ipfs } = this.#components
    if ((await ipfs.isCluster?.(options)) === true) return false
    const error = await ipfs.getBlock(cid, { ...options, isLocal: true }).catch((err: unknown) => err)
    return !isUnknownCommand(error)
  }

  #resultOf(key: string): { error: string } | undefined {
    const result = this.#results.get(key)
    const now = performance.now()
    if (result === undefined || now - (result.usedAt ?? now) > LIFETIME.unused || now - result.at > LIFETIME.max)
      return undefined
    result.usedAt = now
    return result
  }

  #begin(cid: CID, key: string): Promise<void> {
    if (this.#pending.size >= MAX_PENDING) return Promise.resolve()
    const verified = this.#walk(cid, this.#stopping)
      .catch((err: unknown) => messageOf(err) || 'unknown error')
      .then((error) => {
        this.#pending.delete(key)
        if (!this.#outdated.delete(key)) this.#results.set(key, { at: performance.now(), error })
      })
    this.#pending.set(key, verified)
    return verified
  }

  /** @returns why the replica is not intact; empty if it is */
  async #walk(cid: CID, { signal }: AbortOptions): Promise<string> {
    const epoch = this.#epoch
    const initial = this.#recentLeaves()
    const verifiedBlocks: VerifiedBlocks = {
      addSubtree: (root) => {
        if (epoch === this.#epoch) initial.add(root.bytes)
      },
      exclusively: (block, visit) => this.#exclusively(block, visit),
      has: (leaf: CID) => this.#recentLeaves().has(leaf.bytes),
      add: (leaf: CID) => {
        if (epoch === this.#epoch) this.#recentLeaves().add(leaf.bytes)
      }
    }
    return (await this.#components.replicas.verify(cid, { signal, verifiedBlocks })).error
  }

  async #exclusively<T>(block: CID, visit: () => Promise<T>): Promise<T> {
    const key = pinKey(block)
    while (this.#visits.has(key)) await this.#visits.get(key)
    const result = visit().finally(() => this.#visits.delete(key))
    this.#visits.set(key, Promise.allSettled([result]))
    return result
  }

  #forgetLeaves(): void {
    this.#epoch++
    if (this.#leaves.set.size > 0) this.#leaves = { set: new FingerprintSet(), since: performance.now() }
  }

  #recentLeaves(): FingerprintSet {
    const { set, since } = this.#leaves
    const now = performance.now()
    if (set.size >= LEAVES.count || now - since > LEAVES.age) this.#leaves = { set: new FingerprintSet(), since: now }
    return this.#leaves.set
  }
}
