import { FingerprintSet, sizeOf } from '@ipfs-cluster/dag'
import { canLink, linksOf } from '@ipfs-cluster/dag/read'
import { timeSliced } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import type { Block } from '../../ipfs/interface.ts'
import type { AddOptions, AddTarget } from './interface.ts'

/** CIDs of one DAG above which its size stays unknown. Their fingerprints take 48 MiB. */
const MAX_CIDS = 2_500_000

const LINKED = 1
const STORED = 2

/** Passes the blocks of an add to its target, and reports their sizes. */
export class CountingTarget {
  readonly #target: AddTarget
  readonly #listeners: Pick<AddOptions, 'checkBlock' | 'onBlock' | 'onSize'>
  #dag: DagCounter | undefined

  constructor(target: AddTarget, listeners: Pick<AddOptions, 'checkBlock' | 'onBlock' | 'onSize'>) {
    this.#target = target
    this.#listeners = listeners
  }

  get allocations(): AddTarget['allocations'] {
    return this.#target.allocations
  }

  put(block: Block): Promise<void> | undefined {
    return this.#listeners.checkBlock?.(block.cid)?.then(() => this.#put(block)) ?? this.#put(block)
  }

  #put(block: Block): Promise<void> | undefined {
    this.#listeners.onBlock?.(sizeOf(block))
    if (this.#listeners.onSize === undefined) return this.#target.put(block)
    const dag = (this.#dag ??= new DagCounter())
    if (!isLeaf(block)) return timeSliced(() => dag.add(block)).then(() => this.#target.put(block))
    dag.add(block)
    return this.#target.put(block)
  }

  markRoot(root: CID): void {
    this.#target.markRoot(root)
    this.endDag(root)
  }

  /** Reports the size of the blocks since the previous root. */
  endDag(root: CID): void {
    const bytes = this.#dag?.finish(root)
    this.#dag = undefined
    if (bytes !== undefined) this.#listeners.onSize?.(root, bytes)
  }
}

/**
 * Sums distinct blocks, which can arrive in any order. An upload can omit blocks or contain unrelated ones, and all owners
 * of a CID are charged its size. The sum is therefore valid only if every link has a block, and every block has a link.
 */
class DagCounter {
  readonly #cids = new FingerprintSet()
  /** CIDs that are both linked and stored. */
  #matched = 0
  #bytes = 0
  #isValid = true

  add(block: Block): void {
    this.#isValid &&= this.#cids.size < MAX_CIDS
    if (!this.#isValid || !this.#mark(block.cid, STORED)) return
    this.#bytes += sizeOf(block)
    try {
      if (!isLeaf(block)) for (const { cid } of linksOf(block.cid, block.data)) this.#link(cid)
    } catch {
      // The IPFS node reports the malformed block when it pins the root.
      this.#isValid = false
    }
  }

  /** @returns the size in bytes, or undefined unless the blocks are exactly the DAG of the root */
  finish(root: CID): number | undefined {
    this.#link(root)
    return this.#isValid && this.#matched === this.#cids.size ? this.#bytes : undefined
  }

  #link(cid: CID): void {
    if (this.#mark(cid, LINKED) && cid.multihash.code === identity.code) this.add({ cid, data: cid.multihash.digest })
  }

  /** @returns false if the CID had the flag already */
  #mark({ bytes }: CID, flag: number): boolean {
    const flags = this.#cids.get(bytes)
    if ((flags & flag) !== 0) return false
    if (flags !== 0) this.#matched++
    this.#cids.add(bytes, flags | flag)
    return true
  }
}

/** Only chunks of files have `parts`. Decoding one would copy its data. */
function isLeaf({ cid, parts }: Block): boolean {
  return parts !== undefined || !canLink(cid.code)
}
