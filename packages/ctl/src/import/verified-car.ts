import { cidToText } from '@ipfs-cluster/api'
import type { PinMode } from '@ipfs-cluster/api'
import {
  blockKey,
  encodeCarHeader,
  encodeSectionHeader,
  FingerprintSet,
  IDENTITY,
  verifyBlock
} from '@ipfs-cluster/dag'
import type { Block, Car } from '@ipfs-cluster/dag'
import { linksOf } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'

/** Maximum bytes of blocks that can arrive before a link to them. */
const MAX_EARLY_BYTES = 16 * 1024 * 1024

/** Maximum bytes of consecutive duplicates, which are legitimate in a file with long runs of equal chunks. */
const MAX_REPEATED_BYTES = 1024 * 1024 * 1024

/** Smallest size that a block counts as for each limit, so that tiny blocks reach it too. */
const MIN_EARLY_COST = 1024
const MIN_REPEATED_COST = 64 * 1024

const WANTED = 1
const RECEIVED = 2

/**
 * Encodes a CAR with exactly the blocks of a pin. Stops reading at the last missing block, so the input needs no end.
 *
 * @throws Error during the iteration if the input has another root, a corrupt block, or an incomplete DAG
 */
export async function* verifiedCar({ roots, blocks }: Car, root: CID, mode: PinMode): AsyncGenerator<Uint8Array> {
  if (roots[0] !== undefined && !roots.some((each) => blockKey(each) === blockKey(root)))
    throw new Error(`the CAR has another root, ${cidToText(roots[0])}`)
  yield encodeCarHeader([root])
  const walk = new DagWalk(root, mode)
  yield* walk.sections()
  if (walk.missing === 0) return
  for await (const block of blocks) {
    walk.receive(block)
    yield* walk.sections()
    if (walk.missing === 0) return
  }
  throw new Error(`the CAR is incomplete: it lacks at least ${walk.missing} of the blocks`)
}

/** Follows the links of a DAG in the order in which its blocks arrive. */
class DagWalk {
  /** Number of linked blocks that have not arrived. */
  missing = 0
  readonly #mode: PinMode
  readonly #states = new FingerprintSet()
  readonly #early = new Map<string, Uint8Array>()
  readonly #ready: Pick<Block, 'cid' | 'data'>[] = []
  #earlyBytes = 0
  #repeatedBytes = 0

  constructor(root: CID, mode: PinMode) {
    this.#mode = mode
    this.#want(root)
  }

  receive({ cid, data }: Block): void {
    const state = this.#states.get(cid.toV1().bytes)
    if (state === WANTED) {
      this.#repeatedBytes = 0
      this.#ready.push({ cid, data })
    } else if (state === RECEIVED || this.#early.has(blockKey(cid))) {
      this.#repeatedBytes += Math.max(data.length, MIN_REPEATED_COST)
      if (this.#repeatedBytes > MAX_REPEATED_BYTES) throw new Error('the CAR keeps repeating blocks')
    } else {
      this.#earlyBytes += Math.max(data.length, MIN_EARLY_COST)
      if (this.#earlyBytes > MAX_EARLY_BYTES) throw new Error('the CAR has too many unrelated or unordered blocks')
      // A view would retain the entire network buffer, so the data is copied.
      this.#early.set(blockKey(cid), new Uint8Array(data))
    }
  }

  /** Verifies and encodes the blocks that have become reachable from the root. */
  *sections(): Generator<Uint8Array> {
    for (let block = this.#ready.pop(); block !== undefined; block = this.#ready.pop()) {
      const { cid, data } = block
      verifyBlock(block)
      this.#states.add(cid.toV1().bytes, RECEIVED)
      this.missing--
      if (this.#mode === 'recursive') for (const link of linksOf(cid, data)) this.#want(link.cid)
      yield encodeSectionHeader(cid.bytes, data.length)
      yield data
    }
  }

  #want(cid: CID): void {
    if (!this.#states.add(cid.toV1().bytes, WANTED)) return
    this.missing++
    const key = blockKey(cid)
    // Gateways omit inline blocks, so their data is taken from the CID.
    const data = cid.multihash.code === IDENTITY ? cid.multihash.digest : this.#early.get(key)
    if (data === undefined) return
    if (this.#early.delete(key)) this.#earlyBytes -= Math.max(data.length, MIN_EARLY_COST)
    this.#ready.push({ cid, data })
  }
}
