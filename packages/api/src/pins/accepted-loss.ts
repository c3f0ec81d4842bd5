import { list } from '../json/codec.ts'
import { cid, time } from '../json/kinds.ts'
import { field, storedStruct, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** Maximum number of blocks in a {@link LostBlocks}, and in the list of a `ReplicaCheckInfo`. */
export const MAX_LISTED_BLOCKS = 1000

/** Blocks that no peer stores. */
export interface LostBlocks extends Infer<typeof LostBlocks> {}
export const LostBlocks = struct('LostBlocks', {
  /** CIDs of at most 1,000 blocks. */
  blocks: field('blocks', list(cid))
})

/** A block whose loss an administrator has accepted. It applies to all CIDs with the same multihash. */
export interface AcceptedLoss extends Infer<typeof AcceptedLoss> {}
export const AcceptedLoss = storedStruct('AcceptedLoss', {
  /** CID of the block. */
  cid: field('cid', cid),
  /** Time at which the loss was accepted. The acceptance covers the pins that were requested up to this time. */
  created: field('created', time)
})
