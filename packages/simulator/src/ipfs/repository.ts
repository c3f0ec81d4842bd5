import { blockKey } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'

export type PinType = 'recursive' | 'direct'

/** A block that can stand for more bytes than it contains, so that terabytes of content fit in memory. */
export interface SizedBlock extends Block {
  /** Bytes that the block takes on a disk and in a transfer. */
  readonly size: number
}

/** A pin of an IPFS node. */
export interface NodePin {
  readonly cid: string
  readonly type: PinType
  /** The `blockKey` of each of its blocks. */
  readonly blocks: ReadonlySet<string>
  /** True while the node lacks some of the blocks. */
  readonly isDamaged?: boolean
}

/** A pin that an IPFS node has just removed. */
export interface RemovedPin extends NodePin {
  /** The blocks of the pin that were neither missing nor corrupt. */
  readonly intact: readonly string[]
}

/** The blocks and pins of an IPFS node. All changes are durable immediately. */
export class Repository {
  /** The stored blocks by `blockKey`. */
  readonly blocks = new Map<string, SizedBlock>()
  /** The pins by the text of their CID. */
  readonly pins = new Map<string, NodePin>()
  /** The blocks of each running upload or pin, which are safe from garbage collection. */
  readonly leases = new Set<Set<string>>()
  /** Blocks whose bytes are wrong. The node does not notice that, so they still count as stored and pinned. */
  readonly corrupt = new Set<string>()
  /** The corrupt blocks that the node has detected, as the embedded node does. The node then hides their pins. */
  readonly noticed = new Set<string>()
  /**
   * Blocks that the peer has read intact since the node stored them, and the blocks of pins that the node has fetched
   * in full.
   */
  readonly verified = new Set<string>()
  /** Bytes of all blocks. */
  size = 0
  /** Number of pins that include each block. */
  readonly #references = new Map<string, number>()
  /** Blocks that have disappeared from the disk. */
  readonly #lost = new Set<string>()

  /** True if the node stores the block, and a pin includes it. */
  isPinned(block: string): boolean {
    return this.#references.has(block) && !this.#lost.has(block)
  }

  /** True if the node stores the pin with all of its blocks. */
  holds(cid: string): boolean {
    return this.pins.has(cid) && this.pins.get(cid)?.isDamaged !== true
  }

  /** True if the node lists a pin only among the incomplete ones. */
  hides(cid: string): boolean {
    const blocks = this.pins.get(cid)?.blocks
    return this.noticed.values().some((key) => this.corrupt.has(key) && blocks?.has(key) === true)
  }

  /** Returns a block, unless it is missing or corrupt. */
  intact(key: string): SizedBlock | undefined {
    return this.corrupt.has(key) ? undefined : this.blocks.get(key)
  }

  /** @returns the damaged pins that the block has completed */
  store(block: SizedBlock): NodePin[] {
    const key = blockKey(block.cid)
    if (!this.blocks.has(key)) this.size += block.size
    this.blocks.set(key, block)
    if (!this.#lost.delete(key)) return []
    const repaired = [...this.pins.values()].filter((pin) => pin.isDamaged && pin.blocks.isDisjointFrom(this.#lost))
    for (const pin of repaired) this.pins.set(pin.cid, { ...pin, isDamaged: false })
    return repaired
  }

  pin(pin: NodePin): void {
    this.unpin(pin.cid)
    this.pins.set(pin.cid, pin)
    for (const key of pin.blocks) this.#references.set(key, (this.#references.get(key) ?? 0) + 1)
  }

  unpin(cid: string): RemovedPin | undefined {
    const pin = this.pins.get(cid)
    this.pins.delete(cid)
    for (const key of pin?.blocks ?? []) {
      const remaining = (this.#references.get(key) ?? 0) - 1
      if (remaining > 0) this.#references.set(key, remaining)
      else this.#references.delete(key)
    }
    return pin && { ...pin, intact: [...pin.blocks].filter((key) => this.intact(key) !== undefined) }
  }

  /** Deletes the candidates that are neither pinned nor leased, and returns them. */
  collectGarbage(candidates: Iterable<string> = this.blocks.keys()): SizedBlock[] {
    return [...candidates].flatMap((key) => {
      const block = this.blocks.get(key)
      if (block === undefined || this.isPinned(key) || this.leases.values().some((lease) => lease.has(key))) return []
      for (const each of [this.blocks, this.corrupt, this.verified]) each.delete(key)
      this.size -= block.size
      return block
    })
  }

  /** Deletes all blocks, but keeps listing the pins. */
  loseBlocks(): void {
    for (const key of this.#references.keys()) this.#lost.add(key)
    for (const pin of this.pins.values()) this.pins.set(pin.cid, { ...pin, isDamaged: true })
    for (const each of [this.blocks, this.corrupt, this.verified]) each.clear()
    this.size = 0
  }

  /** @returns a function that returns to the current content, without its corruption */
  snapshot(): () => void {
    const blocks = [...this.blocks.values()]
    const pins = [...this.pins.values()]
    const lost = [...this.#lost]
    return () => {
      this.erase()
      for (const block of blocks) this.store(block)
      for (const pin of pins) this.pin(pin)
      for (const key of lost) this.#lost.add(key)
    }
  }

  erase(): void {
    for (const each of [this.blocks, this.corrupt, this.verified, this.pins, this.#references, this.#lost]) each.clear()
    this.size = 0
  }
}
