import { DAG_PB, FingerprintSet, RAW } from '@ipfs-cluster/dag'

/** Each mark implies the lower ones: a walk of a dag-pb block also checks that the block is stored. */
const KEPT = 1
const WALKED_AS_RAW = 2
const WALKED_AS_DAG_PB = 3

/**
 * The blocks that a garbage collection keeps, and the CIDs that it has walked. For a UnixFS block, one entry of 22
 * bytes records both.
 */
export class BlockMarks {
  readonly #byMultihash: FingerprintSet
  /** Walked CIDs of other codecs, under which the same block can have other links. */
  readonly #otherCids = new FingerprintSet()

  /** @param expected - number of stored blocks */
  constructor(expected: number) {
    this.#byMultihash = new FingerprintSet(expected)
  }

  keep(multihash: Uint8Array): void {
    this.#byMultihash.add(multihash, KEPT)
  }

  isKept(multihash: Uint8Array): boolean {
    return this.#byMultihash.has(multihash)
  }

  /** True if a binary CID has been walked. */
  has(cid: Uint8Array): boolean {
    const entry = entryOf(cid)
    return entry === undefined ? this.#otherCids.has(cid) : this.#byMultihash.get(entry.multihash) >= entry.mark
  }

  /** Records the walk of a binary CID, and returns true if the CID was not walked before. */
  add(cid: Uint8Array): boolean {
    if (this.has(cid)) return false
    const entry = entryOf(cid)
    if (entry === undefined) this.#otherCids.add(cid)
    else this.#byMultihash.add(entry.multihash, entry.mark)
    return true
  }
}

/** A CIDv0 is a bare multihash. In a CIDv1, the version and either of these codecs take one byte each. */
function entryOf(cid: Uint8Array): { multihash: Uint8Array; mark: number } | undefined {
  if (cid[0] !== 1) return { multihash: cid, mark: WALKED_AS_DAG_PB }
  if (cid[1] !== DAG_PB && cid[1] !== RAW) return undefined
  return { multihash: cid.subarray(2), mark: cid[1] === RAW ? WALKED_AS_RAW : WALKED_AS_DAG_PB }
}
