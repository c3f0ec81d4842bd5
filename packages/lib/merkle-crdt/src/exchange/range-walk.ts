import type { CID } from 'multiformats/cid'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { blockIdOf, cidOfBlockId } from '../blocks/block-id.ts'
import type { BlockId } from '../blocks/block-id.ts'
import type { BlockReader } from '../blocks/blockstore.ts'
import { readPosition } from '../blocks/delta-block.ts'
import type { DagPosition } from '../blocks/delta-block.ts'
import type { RangeRequest } from '../sync/interface.ts'
import { MAX_FRONTIER, MAX_KEPT_BYTES, MAX_KNOWN_STEPS } from './defaults.ts'

/** A block that was found but not sent yet. */
interface Found extends DagPosition {
  readonly id: BlockId
  readonly bytes: Uint8Array | undefined
  /** True if the requester stores the block, so that neither it nor the blocks below it are sent. */
  isKnown: boolean
}

/**
 * Yields the available blocks of a range, each before all blocks below it, so that the receiver can verify that it
 * needs them. Visits blocks by descending height: known blocks are thus reached from above however the DAG branches,
 * and no block comes twice although only the frontier is kept in memory.
 */
export class RangeWalk {
  readonly #blocks: BlockReader
  /** The blocks to visit, sorted by height, the highest last. */
  readonly #frontier: Found[] = []
  readonly #found = new Map<BlockId, Found>()
  #unknown = 0
  #keptBytes = 0
  #knownSteps = 0
  #isCut = false

  constructor(blocks: BlockReader) {
    this.#blocks = blocks
  }

  /** True if blocks were left out because the DAG is too wide. */
  get isTruncated(): boolean {
    return this.#isCut
  }

  async *blocks({ wanted, known }: RangeRequest, options: AbortOptions = {}): AsyncGenerator<Uint8Array> {
    await this.#add(known.map(blockIdOf), Infinity, true, options)
    await this.#add(wanted.map(blockIdOf), Infinity, false, options)
    while (this.#unknown > 0) {
      const found = this.#pop()
      if (found === undefined) return
      if (!found.isKnown) yield found.bytes ?? (await this.#read(cidOfBlockId(found.id), options))
      if (!found.isKnown || this.#knownSteps++ < MAX_KNOWN_STEPS) {
        await this.#add(found.links, found.height, found.isKnown, options)
      }
    }
  }

  async #add(ids: readonly BlockId[], below: number, isKnown: boolean, options: AbortOptions): Promise<void> {
    for (const id of ids) {
      const found = this.#found.get(id)
      if (found === undefined) await this.#find(id, below, isKnown, options)
      else if (isKnown && !found.isKnown) {
        found.isKnown = true
        this.#unknown--
      }
    }
  }

  async #find(id: BlockId, below: number, isKnown: boolean, options: AbortOptions): Promise<void> {
    if (this.#frontier.length >= MAX_FRONTIER) {
      this.#isCut ||= !isKnown
      return
    }
    const bytes = await this.#blocks.get(cidOfBlockId(id), options)
    if (bytes === undefined) return
    const node = readPosition(bytes)
    // Heights that do not decrease are forged, and could keep a walk busy forever.
    if (node.height >= below) return
    this.#insert({ ...node, id, isKnown, bytes: this.#keptBytes + bytes.length > MAX_KEPT_BYTES ? undefined : bytes })
  }

  #insert(found: Found): void {
    const behind = this.#frontier.findLastIndex(({ height }) => height <= found.height)
    this.#frontier.splice(behind + 1, 0, found)
    this.#found.set(found.id, found)
    this.#keptBytes += found.bytes?.length ?? 0
    if (!found.isKnown) this.#unknown++
  }

  #pop(): Found | undefined {
    const found = this.#frontier.pop()
    if (found === undefined) return undefined
    this.#found.delete(found.id)
    this.#keptBytes -= found.bytes?.length ?? 0
    if (!found.isKnown) this.#unknown--
    return found
  }

  async #read(cid: CID, options: AbortOptions): Promise<Uint8Array> {
    const bytes = await this.#blocks.get(cid, options)
    if (bytes === undefined) throw new Error(`block ${cid.toString()} has been deleted`)
    return bytes
  }
}
