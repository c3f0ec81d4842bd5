import { Hold } from '@ipfs-cluster/runtime'
import type { Account } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { sizeOf } from '../block.ts'
import type { Block } from '../block.ts'
import { FingerprintSet } from '../fingerprint-set.ts'
import { IDENTITY } from '../multicodec.ts'
import { canLink, decoding, linksOf } from './codecs.ts'

/** Maximum number of CIDs to track; with more, the result stays unknown. Their fingerprints take 48 MiB. */
const MAX_CIDS = 2_500_000

const LINKED = 1
const STORED = 2

/** How the blocks of an upload relate to its roots. */
export interface DagCount {
  /** Size of the distinct blocks. Undefined unless the blocks are exactly the DAGs of the roots. */
  readonly bytes: number | undefined
  /** True if the pins of the roots keep every block. */
  readonly isAllLinked: boolean
}

/**
 * Matches the blocks of an upload with their links. The upload can omit blocks, contain unrelated ones, and arrive in
 * any order.
 */
export class DagCounter {
  readonly #cids = new FingerprintSet()
  readonly #hold: Hold
  #stored = 0
  /** CIDs that are both linked and stored. */
  #matched = 0
  #bytes = 0
  #isValid = true

  /** @param memory - the account that is charged until {@link finish} */
  constructor(memory?: Account) {
    this.#hold = new Hold(memory)
  }

  /** @returns a promise if the block has to be decoded */
  add(block: Block): Promise<void> | undefined {
    this.#hold.resize(this.#cids.byteLength)
    return isLeaf(block) ? void this.#add(block) : decoding(block.cid, block.data, () => this.#add(block))
  }

  finish(roots: Iterable<CID>): DagCount {
    this.#hold[Symbol.dispose]()
    for (const root of roots) this.#link(root)
    const isAllLinked = this.#isValid && this.#matched === this.#stored
    return { bytes: isAllLinked && this.#matched === this.#cids.size ? this.#bytes : undefined, isAllLinked }
  }

  #add(block: Block): void {
    this.#isValid &&= this.#cids.size < MAX_CIDS
    if (!this.#isValid || !this.#mark(block.cid, STORED)) return
    this.#stored++
    this.#bytes += sizeOf(block)
    try {
      if (!isLeaf(block)) for (const { cid } of linksOf(block.cid, block.data)) this.#link(cid)
    } catch {
      // The error is not thrown, because the IPFS node reports the malformed block when it pins the root.
      this.#isValid = false
    }
  }

  #link(cid: CID): void {
    if (this.#mark(cid, LINKED) && cid.multihash.code === IDENTITY) this.#add({ cid, data: cid.multihash.digest })
  }

  /** @returns false if the flag was already set for the CID */
  #mark({ bytes }: CID, flag: number): boolean {
    const flags = this.#cids.get(bytes)
    if ((flags & flag) !== 0) return false
    if (flags !== 0) this.#matched++
    this.#cids.add(bytes, flags | flag)
    return true
  }
}

/** True for a block without links. Only file chunks come in `parts`, and decoding one would copy its data. */
function isLeaf({ cid, parts }: Block): boolean {
  return parts !== undefined || !canLink(cid.code)
}
