/** Damaged blocks of a replica that are listed. Further ones are only counted, and repaired as well. */
export { MAX_LISTED_BLOCKS } from '@ipfs-cluster/api'

/** Number of pins per page. A single listing would stay open for days. */
export const PAGE_SIZE = 100

/** Links from pins to damaged blocks that a peer records. */
export const MAX_RECORDED_BLOCKS = 10_000

/** Visited blocks (12 MiB) after which leaves are no longer remembered, so that a repeated leaf is read again. */
export const MAX_SEEN = 500_000

/** Errors of IPFS nodes for a block that is missing or corrupt. */
export const DAMAGE: RegExp =
  /(?<!command )not found|could not find|different hash|input\/output error|permission denied/
