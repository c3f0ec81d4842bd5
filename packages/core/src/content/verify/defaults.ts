/** Maximum number of damaged blocks that are listed for a replica. Further blocks are still counted and repaired. */
export { MAX_LISTED_BLOCKS } from '@ipfs-cluster/api'

/** Number of pins per page. A single listing would stay open for days. */
export const PAGE_SIZE = 100

/** Maximum number of links from pins to damaged blocks that a peer records. */
export const MAX_RECORDED_BLOCKS = 10_000

/**
 * Number of visited blocks (12 MiB) after which leaves are no longer tracked, so that a repeated leaf is read again.
 */
export const MAX_SEEN = 500_000
