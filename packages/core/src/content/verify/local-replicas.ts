import { cidToText, ClusterError } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { abortable, isTimeout, messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import pLimit from 'p-limit'
import { isPinnedAs } from '../../ipfs/index.ts'
import { isRemotePin } from '../../tracker/index.ts'
import { withPause } from '../shards/index.ts'
import type { LocalShards, LocalShardsComponents, ReadOptions } from '../shards/index.ts'
import { isCodedShard } from '../../state/index.ts'
import { BlockSources } from './block-sources.ts'
import type { BlockSourcesComponents } from './block-sources.ts'
import type { DamageRecord } from './damage-record.ts'
import { MAX_LISTED_BLOCKS } from './defaults.ts'
import type { ReplicaHolder, ReplicaReading, VerifyOptions } from './interface.ts'
import { ReplicaWalk } from './replica-walk.ts'
import type { WalkOptions } from './replica-walk.ts'
import { RunBlocks } from './run-blocks.ts'

/** Maximum number of runs whose verified blocks are cached, and the milliseconds to keep them after their last pin. */
const RUNS = { max: 4, ttl: 10 * 60_000 }

/** Maximum number of replicas that this peer verifies at the same time, for all callers together. */
const REPLICAS_AT_ONCE = 4

/** Milliseconds for the IPFS node to report whether it holds a pin. Equals the timeout for reading a block. */
const STATUS_TIMEOUT = 15_000

export interface LocalReplicasComponents
  extends Omit<LocalShardsComponents, 'recover'>, Pick<BlockSourcesComponents, 'finder' | 'isTrusted'> {
  shards: Pick<LocalShards, 'check' | 'repair' | 'damaged' | 'forget'>
  damaged: Pick<
    DamageRecord,
    'add' | 'complete' | 'heal' | 'has' | 'accept' | 'isAccepted' | 'delete' | 'list' | 'revision'
  >
}

/** Verifies and repairs the pins and shards on the IPFS node of this peer. */
export class LocalReplicas implements ReplicaHolder {
  /** Number of blocks since the start, by result. */
  readonly counts = { intact: 0, repaired: 0, unrepaired: 0 }
  readonly #components: LocalReplicasComponents
  readonly #log: Logger
  readonly #limit = pLimit(REPLICAS_AT_ONCE)
  readonly #runs = new LRUCache<string, RunBlocks>({ ...RUNS, ttlAutopurge: true })

  constructor(components: LocalReplicasComponents) {
    this.#components = components
    this.#log = components.logger.forComponent('cluster')
  }

  /** Pins and shards in which any check has found damage that is not repaired yet. */
  async damaged(): Promise<CID[]> {
    const { damaged, shards } = this.#components
    const cids = [...(await damaged.list()), ...shards.damaged.map(({ shard }) => shard)]
    return [...new Map(cids.map((cid) => [cidToText(cid), cid])).values()]
  }

  isDamaged(cid: CID): boolean {
    const { damaged, shards } = this.#components
    return damaged.has(cid) || shards.damaged.some(({ shard }) => shard.equals(cid))
  }

  verify(cid: CID, { run, ...given }: WalkOptions & VerifyOptions = {}): Promise<ReplicaReading> {
    // A cached block can be intact while the one in the bucket is not, so the cache is bypassed.
    const options = { ...given, isUncached: true }
    return abortable(
      this.#limit(() => (run === undefined ? this.#verify(cid, options) : this.#verifyInRun(cid, run, options))),
      options
    )
  }

  async #verifyInRun(cid: CID, run: string, options: WalkOptions): Promise<ReplicaReading> {
    const { revision } = this.#components.damaged
    const known = this.#runs.get(run)
    const verifiedBlocks = known?.revision === revision ? known : new RunBlocks(revision)
    this.#runs.set(run, verifiedBlocks)
    // The search takes seconds, so the paced scrub omits it.
    const searchesLost = (options.share ?? 1) < 1 ? undefined : (block: CID) => verifiedBlocks.isFirstSearch(block)
    const reading = await this.#verify(cid, { ...options, verifiedBlocks, searchesLost })
    // The walk may have outlasted the cache entry, so the entry is stored again.
    this.#runs.set(run, this.#runs.get(run) ?? verifiedBlocks)
    return reading
  }

  async #verify(cid: CID, options: WalkOptions): Promise<ReplicaReading> {
    const { signal } = options
    const pin = await this.#keptPin(cid, { signal })
    if (!(await this.#isPinned(pin, options))) {
      // Known damage stays on record, since pinning again does not replace corrupt blocks.
      throw new ClusterError(
        'ERR_NOT_PINNED',
        `the IPFS node has not pinned it. Run "ipfs-cluster-ctl status --why ${cidToText(cid)}"`
      )
    }
    const reading = await (isCodedShard(pin) ? this.#verifyShard(cid, options) : this.#verifyDag(pin, options))
    if (isCodedShard(pin) && reading.error === '') await this.#components.damaged.delete(cid)
    const { blocks, found, repaired, accepted, error } = reading
    this.counts.intact += blocks - found - accepted
    this.counts.repaired += repaired
    this.counts.unrepaired += found - repaired
    const outcome = `repaired ${repaired} of ${found} damaged blocks of ${cidToText(cid)}`
    if (found > 0) this.#log.warn(error === '' ? outcome : `${outcome}: ${error}`)
    return reading
  }

  /**
   * True if the IPFS node holds a pin. The scrub runs without a deadline, because it would otherwise skip pins while
   * the IPFS node is busy.
   */
  async #isPinned(pin: Pin, options: ReadOptions): Promise<boolean> {
    const read = async (signal: AbortSignal | undefined): Promise<boolean> =>
      isPinnedAs(await this.#components.ipfs.pinStatus(pin, { signal, incomplete: true }), pin.maxDepth)
    if ((options.share ?? 1) < 1) return withPause(() => read(options.signal), options)
    try {
      return await withDeadline(STATUS_TIMEOUT, options.signal, (signal) => abortable(read(signal), { signal }))
    } catch (cause) {
      if (!isTimeout(cause)) throw cause
      throw new ClusterError('ERR_IPFS', 'the IPFS node does not respond. Check it, then verify again', { cause })
    }
  }

  async #verifyDag(pin: Pin, options: WalkOptions): Promise<ReplicaReading> {
    const { damaged } = this.#components
    const onDamage = async (block: CID): Promise<void> => {
      // This throws if the pin was removed meanwhile: its blocks are garbage, and must not be fetched again.
      await this.#keptPin(pin.cid, { signal: options.signal })
      await damaged.add(pin.cid, block)
    }
    const onIntact = (block: CID): Promise<void> => damaged.heal(block)
    const sources = new BlockSources(this.#components, pin)
    const isAccepted = (block: CID): boolean => damaged.isAccepted(pin, block)
    const walk = new ReplicaWalk({ ...this.#components, sources, isAccepted, onDamage, onIntact }, options)
    const reading = await walk.run(pin)
    const lost = { blocks: walk.accepted, count: reading.accepted }
    if (reading.error === '') await damaged.accept(pin.cid, lost)
    else await damaged.complete(pin.cid, walk.isFinished ? reading.found - reading.repaired : Infinity, lost)
    return reading
  }

  async #verifyShard(shard: CID, options: ReadOptions): Promise<ReplicaReading> {
    const { shards } = this.#components
    const { damaged, ...read } = await shards.check(shard, options)
    const found = damaged.length
    const reading = {
      ...read,
      found,
      repaired: found,
      accepted: 0,
      damaged: damaged.slice(0, MAX_LISTED_BLOCKS),
      error: ''
    }
    if (found === 0) return reading
    await this.#components.damaged.add(shard)
    const unpaced = { signal: options.signal }
    try {
      // If nothing was rebuilt, the IPFS node has either repaired the shard itself, or unpinned it, which fails a
      // check.
      if ((await shards.repair(shard, unpaced)) === 0) await shards.check(shard, unpaced)
      return reading
    } catch (err) {
      options.signal?.throwIfAborted()
      return { ...reading, repaired: 0, error: messageOf(err) }
    }
  }

  /** Returns a pin that is allocated to this peer, or whose damaged replica it retains for other peers. */
  async #keptPin(cid: CID, options: AbortOptions): Promise<Pin> {
    const { peerId, state, shards, damaged } = this.#components
    const pin = await state.get(cid, options)
    if (pin !== undefined && pin.type !== 'meta-pin' && (!isRemotePin(pin, peerId) || damaged.has(cid))) return pin
    shards.forget(cid)
    throw new ClusterError('ERR_NOT_PINNED', 'the pin is not allocated to the peer. It may have changed; try again')
  }
}
