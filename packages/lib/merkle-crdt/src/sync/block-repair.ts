import { ClusterError } from '@ipfs-cluster/api'
import type { Datastore } from '@ipfs-cluster/datastore'
import { messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import { cidOfBlockId, matches } from '../blocks/block-id.ts'
import type { BlockId } from '../blocks/block-id.ts'
import { BLOCK_REPAIR_TIMEOUT, CHECK_BATCH_SIZE, MAX_BLOCK_REPAIRS, MAX_DAMAGED } from '../defaults.ts'
import type { LogTexts } from '../log-texts.ts'
import type { CrdtKeys } from '../set/keys.ts'
import type { DeltaSource } from './interface.ts'

/** Options of a {@link BlockRepair}. */
export interface BlockRepairInit {
  datastore: Datastore
  keys: CrdtKeys
  /** If absent, there are no other peers, so nothing can be repaired. */
  source?: DeltaSource
  texts: Pick<LogTexts, 'restore'>
  log: Logger
}

/**
 * Restores delta blocks that a failing disk has damaged or lost. Their effect on the set is stored separately, but
 * other peers request the blocks, and removing a key needs the blocks that added it. Blocks are verified by hash, so any
 * peer can provide them.
 */
export class BlockRepair {
  readonly #init: BlockRepairInit
  readonly #abort = new AbortController()
  readonly #damaged = new Set<BlockId>()
  #running: Promise<void> | undefined

  constructor(init: BlockRepairInit) {
    this.#init = init
  }

  /**
   * Queues a damaged or absent block. Does not wait; when the queue is full, the block is left to the next
   * {@link check}.
   */
  enqueue(id: BlockId): void {
    if (this.#damaged.size < MAX_DAMAGED) this.#damaged.add(id)
    if (!this.#abort.signal.aborted) this.#running ??= this.#repairQueued()
  }

  /**
   * Fetches and stores a damaged block at once.
   *
   * @throws ClusterError `ERR_DATASTORE_CORRUPT` if no other peer provides it in time
   */
  async repair(id: BlockId): Promise<Uint8Array> {
    const { source, datastore, keys } = this.#init
    try {
      if (source === undefined) throw new Error('there are no other peers')
      const { block } = await withDeadline(BLOCK_REPAIR_TIMEOUT, this.#abort.signal, (signal) =>
        source.getBlock(id, { signal })
      )
      if (block.id !== id) throw new Error('the bytes do not match the CID')
      await datastore.put(keys.blocks + id, block.bytes, { sync: true })
      return block.bytes
    } catch (cause) {
      throw new ClusterError(
        'ERR_DATASTORE_CORRUPT',
        `delta block ${id} is damaged in the datastore, and no other peer provided it: ${messageOf(cause)}`,
        { cause }
      )
    }
  }

  /** Verifies every merged block, and queues the damaged ones. */
  async check({ signal }: AbortOptions = {}): Promise<void> {
    const { datastore, keys } = this.#init
    const range = { prefix: keys.processed, lt: keys.blocks }
    for await (const chunk of datastore.keys(range, { ...(signal && { signal }) })) {
      const ids = chunk.map((key) => key.slice(keys.processed.length))
      for (let i = 0; i < ids.length; i += CHECK_BATCH_SIZE) {
        signal?.throwIfAborted()
        await this.#checkBatch(ids.slice(i, i + CHECK_BATCH_SIZE))
      }
    }
    await this.#running
  }

  async stop(): Promise<void> {
    this.#abort.abort(new Error('the replica is shutting down'))
    await this.#running
  }

  async #checkBatch(ids: readonly BlockId[]): Promise<void> {
    const { datastore, keys } = this.#init
    const blocks = await datastore.getMany(ids.map((id) => keys.blocks + id))
    for (const [i, id] of ids.entries()) {
      const bytes = blocks[i]
      // Compaction deletes a block together with its marker, so a missing block is damage only if its marker exists.
      const isDamaged =
        bytes === undefined ? await datastore.has(keys.processedBlock(id)) : !matches(cidOfBlockId(id), bytes)
      if (isDamaged) this.enqueue(id)
      if (bytes !== undefined) datastore.release(bytes)
    }
  }

  async #repairQueued(): Promise<void> {
    // Wait for a turn, so that blocks that are found together are logged in one line.
    await new Promise(setImmediate)
    const { log, texts } = this.#init
    let restored = 0
    let failure: unknown
    const ids = this.#dequeueAll()
    log.error('delta blocks in the datastore are damaged or missing. Fetching them from other peers. Check the disk')
    const worker = async (): Promise<void> => {
      for (const id of ids) {
        if (this.#abort.signal.aborted) return
        await this.repair(id).then(
          () => restored++,
          (err: unknown) => (failure = err)
        )
      }
    }
    await Promise.all(Array.from({ length: MAX_BLOCK_REPAIRS }, worker))
    this.#running = undefined
    if (restored > 0) log.info(`restored ${restored} delta blocks that were damaged or lost`)
    if (failure === undefined || this.#abort.signal.aborted) return
    log.error(`${messageOf(failure)}. Retrying later. If no peer has the block, ${texts.restore}`)
  }

  /** Yields each block once, including blocks that are queued meanwhile. */
  *#dequeueAll(): Generator<BlockId> {
    for (const id of this.#damaged) {
      this.#damaged.delete(id)
      yield id
    }
  }
}
