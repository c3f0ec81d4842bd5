/** Damaged blocks of a replica that are listed. Further ones are only counted, and repaired as well. */
export const MAX_LISTED_BLOCKS = 1000

/** Number of pins per page. A single listing would stay open for days. */
export const PAGE_SIZE = 100
