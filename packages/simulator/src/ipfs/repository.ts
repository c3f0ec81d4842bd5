import { blockKey } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'

export type PinType = 'recursive' | 'direct'

/** A block that can stand for more bytes than it has, so that terabytes of content fit in memory. */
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
}

/** The blocks and pins of an IPFS node. All changes are durable immediately. */
export class Repository {
  /** By `blockKey`. */
  readonly blocks = new Map<string, SizedBlock>()
  /** By the text of the CID. */
  readonly pins = new Map<string, NodePin>()
  /** The blocks of each running upload or pin, which are safe from garbage collection. */
  readonly leases = new Set<Set<string>>()
  /** Bytes of all blocks. */
  size = 0
  /** Number of pins that include each block. */
  readonly #references = new Map<string, number>()

  isPinned(block: string): boolean {
    return this.#references.has(block)
  }

  store(block: SizedBlock): void {
    const key = blockKey(block.cid)
    if (!this.blocks.has(key)) this.size += block.size
    this.blocks.set(key, block)
  }

  pin(pin: NodePin): void {
    this.unpin(pin.cid)
    this.pins.set(pin.cid, pin)
    for (const key of pin.blocks) this.#references.set(key, (this.#references.get(key) ?? 0) + 1)
  }

  unpin(cid: string): NodePin | undefined {
    const pin = this.pins.get(cid)
    this.pins.delete(cid)
    for (const key of pin?.blocks ?? []) {
      const remaining = (this.#references.get(key) ?? 0) - 1
      if (remaining > 0) this.#references.set(key, remaining)
      else this.#references.delete(key)
    }
    return pin
  }

  /** Deletes the candidates that are neither pinned nor leased, and returns them. */
  collectGarbage(candidates: Iterable<string> = this.blocks.keys()): SizedBlock[] {
    return [...candidates].flatMap((key) => {
      const block = this.blocks.get(key)
      if (block === undefined || this.isPinned(key) || this.leases.values().some((lease) => lease.has(key))) return []
      this.blocks.delete(key)
      this.size -= block.size
      return block
    })
  }

  erase(): void {
    for (const each of [this.blocks, this.pins, this.#references]) each.clear()
    this.size = 0
  }
}
