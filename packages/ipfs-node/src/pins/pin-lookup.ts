import { FingerprintSet } from '@ipfs-cluster/dag'
import { walkDepthFirst } from '@ipfs-cluster/dag/read'
import type { ReadOptions } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'
import type { Blocks } from '../dag/blocks.ts'
import { hidesLinks, skipMissing, UnreadableBlockError } from '../errors.ts'
import type { PinEntry, PinMode, Pins } from './pins.ts'

/** How a CID is pinned; `through` is the root of the recursive pin that contains it. */
export type PinStatus = PinEntry | { mode: 'indirect'; through: CID; name: ''; isIncomplete: false }

/** Modes of pins to look for. */
export type PinType = PinMode | 'indirect' | 'all'

/** Looks up how CIDs are pinned, also indirectly, as part of a pinned DAG. */
export class PinLookup {
  readonly #pins: Pins
  readonly #blocks: Blocks

  constructor(components: { pins: Pins; blocks: Blocks }) {
    this.#pins = components.pins
    this.#blocks = components.blocks
  }

  /** @returns undefined if the CID is not pinned in one of the modes */
  async find(cid: CID, type: PinType, options: ReadOptions = {}): Promise<PinStatus | undefined> {
    for (const mode of ['recursive', 'direct'] as const) {
      if (type !== mode && type !== 'all') continue
      const entry = await this.#pins.find(cid, mode)
      if (entry !== undefined) return entry
    }
    return type === 'indirect' || type === 'all' ? this.#findIndirect(cid, options) : undefined
  }

  /** CIDs below the roots of recursive pins, without duplicates. */
  async *listIndirect(options: ReadOptions = {}): AsyncGenerator<CID> {
    const seen = new FingerprintSet()
    for await (const root of this.#pins.list('recursive')) {
      for await (const cid of this.#below(root.cid, seen, options)) yield cid
    }
  }

  async #findIndirect(wanted: CID, options: ReadOptions): Promise<PinStatus | undefined> {
    const seen = new FingerprintSet()
    for await (const root of this.#pins.list('recursive')) {
      for await (const cid of this.#below(root.cid, seen, options)) {
        if (cid.equals(wanted)) return { mode: 'indirect', through: root.cid, name: '', isIncomplete: false }
      }
    }
    return undefined
  }

  async *#below(root: CID, seen: FingerprintSet, { signal }: ReadOptions): AsyncGenerator<CID> {
    // An unreadable block is still pinned, and so is any block that it may link.
    const unreadable: CID[] = []
    const onMissing = (cid: CID, err: unknown): void => {
      if (hidesLinks(cid, err)) throw err
      if (err instanceof UnreadableBlockError) unreadable.push(cid)
      skipMissing(cid, err)
    }
    for await (const cid of walkDepthFirst(this.#blocks, root, { offline: true, signal, seen, onMissing })) {
      if (!cid.equals(root)) yield cid
    }
    yield* unreadable.filter((cid) => !cid.equals(root))
  }
}

/** Describes how a CID is pinned, in Kubo's wording. */
export function describePin(status: PinStatus, encode: (cid: CID) => string): string {
  return status.mode === 'indirect' ? `indirect through ${encode(status.through)}` : status.mode
}
