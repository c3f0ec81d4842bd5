import { FingerprintSet } from '@ipfs-cluster/dag'
import { KeyedQueue } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pinKey } from '../../state/codec/index.ts'
import { MAX_SEEN } from './defaults.ts'
import type { VerifiedBlocks } from './replica-walk.ts'

/** Number of entries that are reserved for subtrees, each of which saves more reads than a leaf. */
const RESERVED = 100_000

/**
 * The blocks that one run of `verify` or of the scrub has verified on this peer. Once the set is full, further blocks
 * are read again.
 */
export class RunBlocks implements VerifiedBlocks {
  /** `DamageRecord.revision` at the start. Later damage can affect any of these blocks. */
  readonly revision: number
  readonly #verified = new FingerprintSet()
  readonly #searched = new FingerprintSet()
  readonly #visits = new KeyedQueue<string>()

  constructor(revision: number) {
    this.revision = revision
  }

  has(cid: CID): boolean {
    return this.#verified.has(cid.bytes)
  }

  add(cid: CID): void {
    if (this.#verified.size < MAX_SEEN - RESERVED) this.#verified.add(cid.bytes)
  }

  addSubtree(cid: CID): void {
    if (this.#verified.size < MAX_SEEN) this.#verified.add(cid.bytes)
  }

  /** True once for each lost block, because many pins of a run can link it. */
  isFirstSearch(cid: CID): boolean {
    return this.#searched.add(cid.bytes)
  }

  exclusively<T>(cid: CID, visit: () => Promise<T>): Promise<T> {
    return this.#visits.run(pinKey(cid), visit)
  }
}
