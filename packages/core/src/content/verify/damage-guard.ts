/** Keeps new pins and uploads from inheriting known damage (docs/dev/decisions/0068-verify.md). */
import { cidToText, ClusterError } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { blockKey } from '@ipfs-cluster/dag'
import { abortable, LinkedAbortController } from '@ipfs-cluster/runtime'
import type { AbortOptions, Startable } from '@ipfs-cluster/runtime'
import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import { isPinnedAs, overrideConnector } from '../../ipfs/index.ts'
import type { Block, IpfsConnector, IpfsPinOptions, LostList, StoredBlocks } from '../../ipfs/index.ts'
import { isIntact, REPAIR_BATCH_BYTES } from '../shards/stored-blocks.ts'
import { DamageFinder } from './damage-finder.ts'
import type { DamageRecord } from './damage-record.ts'
import { MAX_RECORDED_BLOCKS } from './defaults.ts'
import { lookAhead } from './look-ahead.ts'

/**
 * How a member of the connector treats known damage:
 *
 * - `guarded`: the guard replaces the member;
 * - `verified`: it returns bytes, whose hash the caller checks;
 * - `corrected`: it lists pins, and `DamageReports` corrects the result;
 * - `unaffected`: no result of it counts as evidence that content is stored.
 */
type Treatment = 'guarded' | 'verified' | 'corrected' | 'unaffected'

/** A new member of the connector does not compile until it is listed here, and a `guarded` one until it is replaced. */
const TREATMENTS = {
  pin: 'guarded',
  pinStatus: 'guarded',
  putBlocks: 'guarded',
  stored: 'guarded',
  transfers: 'guarded',
  getBlock: 'verified',
  readStored: 'verified',
  exportDag: 'verified',
  replaceBlocks: 'verified',
  findPins: 'corrected',
  pins: 'corrected',
  addMembers: 'unaffected',
  removeMembers: 'unaffected',
  agentVersion: 'unaffected',
  bucketStat: 'unaffected',
  checkPinning: 'unaffected',
  dagSize: 'unaffected',
  durability: 'unaffected',
  findEmptied: 'unaffected',
  hasBlockFiles: 'unaffected',
  hasSwarmKey: 'unaffected',
  id: 'unaffected',
  ipns: 'unaffected',
  isCluster: 'unaffected',
  isEmbedded: 'unaffected',
  networkProblems: 'unaffected',
  peering: 'unaffected',
  pinName: 'unaffected',
  ready: 'unaffected',
  removeBlocks: 'unaffected',
  repoGc: 'unaffected',
  repoStat: 'unaffected',
  resolve: 'unaffected',
  scrubsItself: 'unaffected',
  setAcceptedLosses: 'unaffected',
  swarmConnect: 'unaffected',
  swarmPeers: 'unaffected',
  unpin: 'unaffected'
} as const satisfies Record<Exclude<keyof IpfsConnector, keyof Startable>, Treatment>

type Member = keyof typeof TREATMENTS
type Guarded = { [M in Member as (typeof TREATMENTS)[M] extends 'guarded' ? M : never]-?: IpfsConnector[M] }

export class DamageGuard {
  /** The wrapped connector, which applies the damage record and adds new damage to it. */
  readonly ipfs: IpfsConnector
  readonly #ipfs: IpfsConnector
  readonly #damaged: DamageRecord
  /**
   * Keys of the blocks that a query has found damaged, so that the following upload replaces them even if they are not
   * on record.
   */
  readonly #refused = new LRUCache<string, true>({ maxSize: MAX_RECORDED_BLOCKS, sizeCalculation: () => 1 })

  constructor(ipfs: IpfsConnector, damaged: DamageRecord) {
    this.#ipfs = ipfs
    this.#damaged = damaged
    const guarded: Guarded = {
      stored: ipfs.stored && this.#guarded(ipfs.stored),
      // A transfer bypasses the peer, which could then not replace a damaged block. Transfers are therefore off while a
      // node with a bucket has recorded damage.
      get transfers() {
        return damaged.isEmpty || ipfs.bucketStat?.() === undefined ? ipfs.transfers : undefined
      },
      pin: (pin, options) => this.#pin(pin, options),
      pinStatus: async (pin, options) => {
        const status = await ipfs.pinStatus(pin, options)
        if (options?.incomplete !== true || isPinnedAs(status, pin.maxDepth)) return status
        return (await this.#recordIfIncomplete(pin, options)) ? typeOf(pin) : status
      },
      putBlocks: async (blocks, options = {}) => {
        const hasBlockFiles = ipfs.hasBlockFiles !== undefined && (await ipfs.hasBlockFiles({ signal: options.signal }))
        if (damaged.isEmpty && !hasBlockFiles) return ipfs.putBlocks(blocks, options)
        return this.#putBlocks(blocks, hasBlockFiles, options)
      }
    }
    this.ipfs = overrideConnector(ipfs, guarded)
  }

  /**
   * True while the node may report a damaged block as stored. On its own disk, the embedded node reports such a block
   * as missing.
   */
  async #mayHideDamage(options: AbortOptions): Promise<boolean> {
    if (this.#damaged.isEmpty) return false
    return (await this.#ipfs.scrubsItself?.(options)) !== true || this.#ipfs.bucketStat?.() !== undefined
  }

  /** A partial record can omit any block, so the finder then reads all of them. */
  #newFinder(options: AbortOptions): DamageFinder {
    const damaged = this.#damaged
    return new DamageFinder({ ipfs: this.#ipfs, damaged }, { ...options, readsLeaves: damaged.isPartial })
  }

  /** Every query is evidence for an upload, so none is passed through unguarded. */
  #guarded(stored: StoredBlocks): Required<StoredBlocks> {
    const checkWhole = (root: CID, options: AbortOptions): Promise<void> => this.#checkWhole(root, options)
    return {
      has: async (cids, options) => this.#withoutDamage(cids, await stored.has(cids, options), 0, options),
      hasDags: async (roots, options) => this.#withoutDamage(roots, await stored.hasDags(roots, options), -1, options),
      compare: async (dag, options) => {
        const comparison = await stored.compare(dag, options)
        const [isComplete = false] = await this.#withoutDamage([dag.root], [comparison.isComplete], -1, options)
        return { ...comparison, isComplete }
      },
      measure: async (dag, options) => {
        await checkWhole(dag.root, options)
        return stored.measure(dag, options)
      },
      async *refs(root, options) {
        // The check comes last, because the intact blocks of a damaged DAG can still be reused.
        yield* stored.refs(root, options)
        await checkWhole(root, options)
      }
    }
  }

  /** @throws ClusterError `ERR_BLOCKS_MISSING` if a DAG links a damaged block */
  async #checkWhole(root: CID, options: AbortOptions): Promise<void> {
    const [isWhole] = await this.#withoutDamage([root], [true], -1, options)
    if (isWhole !== true) throw new ClusterError('ERR_BLOCKS_MISSING', 'the IPFS node has a damaged block of it')
  }

  async #withoutDamage(
    cids: readonly CID[],
    has: boolean[],
    maxDepth: number,
    options: AbortOptions
  ): Promise<boolean[]> {
    if (!(await this.#mayHideDamage(options))) return has
    const { isPartial } = this.#damaged
    const finder = this.#newFinder(options)
    const intact: boolean[] = []
    for (const [i, cid] of cids.entries()) {
      const isSuspect = has[i] === true && (maxDepth !== 0 || isPartial || this.#damaged.hasBlock(cid))
      const block = isSuspect ? await finder.find(cid, maxDepth) : undefined
      if (block !== undefined) this.#refused.set(blockKey(block), true)
      intact.push(has[i] === true && block === undefined)
    }
    return intact
  }

  /**
   * Kubo and a bucket skip the write of a block that they list, whatever its bytes are. A replacement inside a running
   * import would deadlock with a garbage collection, so the upload continues in a new import after each batch.
   */
  async #putBlocks(
    blocks: AsyncIterable<Block> | Iterable<Block>,
    hasBlockFiles: boolean,
    options: AbortOptions
  ): Promise<void> {
    const { signal } = options
    const readsBack = this.#damaged.isPartial && (await this.#mayHideDamage({ signal }))
    /** The keys of the blocks in the current batch that the node stores as empty files. */
    let emptied = new Set<string>()
    const isDamaged = async (block: Block): Promise<boolean> =>
      emptied.size > 0 && emptied.delete(blockKey(block.cid))
        ? isIntact(block)
        : this.#isDamaged(block, readsBack, { signal })
    const given = (async function* () {
      yield* blocks
    })()
    const inspect = async (batch: readonly Block[]): Promise<void> => {
      emptied = await this.#findEmptied(batch, { signal })
    }
    const source = hasBlockFiles ? lookAhead(given, inspect) : given
    let next: IteratorResult<Block> = await abortable(source.next(), { signal })
    // A block whose loss was accepted stays on record after its replacement, so a replaced root is remembered.
    // Otherwise, it would be replaced in a loop.
    let replacedRoot: Block | undefined
    async function* untilBatchIsDue(batch: Block[]): AsyncGenerator<Block, void, undefined> {
      for (let bytes = 0; next.done !== true; next = await source.next()) {
        const block = next.value
        // The node has to follow the links of intact blocks when it pins a root, so the batch is replaced before a
        // root.
        if (bytes >= REPAIR_BATCH_BYTES || (block.pin === true && batch.length > 0)) return
        if (block !== replacedRoot && (await isDamaged(block))) {
          // The caller may reuse its buffer, so the data is copied.
          batch.push({ cid: block.cid, data: Uint8Array.from(block.data) })
          bytes += block.data.length
          if (block.pin === true) {
            replacedRoot = block
            return
          }
        }
        yield block
      }
    }
    try {
      do {
        const batch: Block[] = []
        await this.#ipfs.putBlocks(untilBatchIsDue(batch), options)
        if (batch.length > 0) await this.#ipfs.replaceBlocks?.(batch, { signal })
        for (const { cid } of batch) await this.#damaged.heal(cid)
      } while (next.done !== true)
    } finally {
      // The source can be waiting for its client, so its end is not awaited.
      source.return().catch(() => {})
    }
  }

  /** @returns the keys of the blocks that the node stores as empty files */
  async #findEmptied(blocks: readonly Block[], options: AbortOptions): Promise<Set<string>> {
    const cids = blocks.map(({ cid }) => cid)
    return new Set((await this.#ipfs.findEmptied?.(cids, options))?.map(blockKey))
  }

  /** True if an uploaded block is an intact copy of a damaged one. */
  async #isDamaged(block: Block, readsBack: boolean, options: AbortOptions): Promise<boolean> {
    const { cid } = block
    if (this.#ipfs.replaceBlocks === undefined) return false
    if (this.#refused.delete(blockKey(cid)) || this.#damaged.hasBlock(cid)) return isIntact(block)
    if (!readsBack) return false
    const { data } = block
    const stored = await this.#ipfs.getBlock(cid, { ...options, isLocal: true }).catch(() => data)
    return Buffer.compare(stored, data) !== 0 && isIntact(block)
  }

  async #pin(pin: Pin, options: IpfsPinOptions = {}): Promise<void> {
    const { signal } = options
    let lookup: Promise<unknown> | undefined
    // Only a pin without progress incurs the lookup. A failure of the lookup is no evidence of damage, and is ignored.
    const lookUp = (): Promise<unknown> => (lookup ??= this.#recordIfIncomplete(pin, { signal }).catch(() => {}))
    const acceptsLoss = this.#damaged.mayHaveAcceptedLoss(pin)
    using call = new LinkedAbortController(signal)
    const onStall = (reason: string): void => {
      // The pin may be waiting for a block whose loss has been accepted since it began.
      if (!acceptsLoss && this.#damaged.mayHaveAcceptedLoss(pin)) call.abort()
      void lookUp()
      options.onStall?.(reason)
    }
    let omitted: LostList | undefined
    const onLoss = (lost: LostList): void => {
      omitted = lost
      options.onLoss?.(lost)
    }
    let hasEmptyBlock = false
    const onEmptyBlock = (): void => {
      hasEmptyBlock = true
    }
    try {
      await this.#ipfs.pin(pin, { ...options, signal: call.signal, onStall, onLoss, onEmptyBlock, acceptsLoss })
    } catch (err) {
      await lookUp()
      if (call.signal.aborted && signal?.aborted !== true) return await this.#pin(pin, options)
      throw err
    }
    await lookup
    if (hasEmptyBlock && !this.#damaged.hasEntry(pin.cid)) await this.#damaged.add(pin.cid)
    if (this.#damaged.has(pin.cid)) return this.#damaged.recheck(pin.cid)
    if (omitted !== undefined) await this.#damaged.accept(pin.cid, omitted)
    if (!(await this.#mayHideDamage({ signal }))) return
    const finder = this.#newFinder({ signal })
    // A block that cannot be checked is no reason to fail the pin.
    const block = await finder.find(pin.cid, pin.maxDepth, pin).catch(() => this.#damaged.searchAgain())
    if (block !== undefined) await this.#damaged.link(pin, block)
  }

  /** Records a pin that has lost blocks, which the embedded node hides. @returns true for such a pin */
  async #recordIfIncomplete(pin: Pick<Pin, 'cid' | 'maxDepth'>, { signal }: AbortOptions): Promise<boolean> {
    if ((await this.#ipfs.isEmbedded?.({ signal })) !== true) return false
    const found = await this.#ipfs.findPins(typeOf(pin), [cidToText(pin.cid)], { signal, incomplete: true })
    if (found.size === 0) return false
    // The pin can have been completed just now, so its status is read again.
    const isHidden = !isPinnedAs(await this.#ipfs.pinStatus(pin, { signal }), pin.maxDepth)
    if (isHidden && !this.#damaged.has(pin.cid)) await this.#damaged.add(pin.cid)
    return true
  }
}

/**
 * Makes a bucket count as unreadable while it contains a damaged block that is not on record. Any pin may link that
 * block, until a verification finds it.
 */
export function distrustUnknownDamage(ipfs: IpfsConnector, isOnRecord: (block: CID) => boolean): IpfsConnector {
  if (ipfs.bucketStat === undefined) return ipfs
  /** The listed blocks that are or were on record. The node still lists a repaired block until its next audit. */
  let known = new Set<string>()
  return overrideConnector(ipfs, {
    bucketStat: () => {
      const stat = ipfs.bucketStat?.()
      if (stat?.damaged === undefined) return stat
      const explained = stat.damaged.filter((block) => known.has(blockKey(block)) || isOnRecord(block))
      known = new Set(explained.map(blockKey))
      return explained.length < stat.damaged.length ? { ...stat, isUnreadable: true } : stat
    }
  })
}

function typeOf({ maxDepth }: Pick<Pin, 'maxDepth'>): 'direct' | 'recursive' {
  return maxDepth === 0 ? 'direct' : 'recursive'
}
