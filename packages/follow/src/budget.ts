import { parseByteSize } from '@ipfs-cluster/api'
import type { VolunteerInit } from '@ipfs-cluster/core/internal-do-not-import/tracker/volunteer'

/**
 * The minimum budget in bytes. A lower value lacks its unit, or is a 0 that was meant as "no limit". Either mistake
 * would delete the share.
 */
const MIN_BUDGET = 1_000_000

/**
 * The fraction of the budget that pins can use on an embedded node. Until a compaction, deleted blocks take up to an
 * eighth of the node's files.
 */
const EMBEDDED_EFFICIENCY = 0.9

export const ALLOWED_BUDGET = 'a size of at least 1MB, such as 200GB'

/** @returns bytes; undefined if the text is not {@link ALLOWED_BUDGET} */
export function parseBudget(text: string): number | undefined {
  try {
    const bytes = parseByteSize(text)
    return bytes >= MIN_BUDGET ? bytes : undefined
  } catch {
    return undefined
  }
}

/** @param collectsGarbage - applies only to Kubo, whose unpinned blocks may be the user's own content */
export function volunteerInit(
  budget: number,
  { kind }: { kind: 'kubo' | 'embedded' },
  collectsGarbage: boolean
): VolunteerInit {
  if (kind === 'kubo') return { budget, collectsGarbage }
  return { budget: budget * EMBEDDED_EFFICIENCY, ownsNode: true, collectsGarbage: true }
}
