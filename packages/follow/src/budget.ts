import { parseByteSize } from '@ipfs-cluster/api'
import type { VolunteerInit } from '@ipfs-cluster/core/internal-do-not-import/tracker/volunteer'

/** Bytes. A lower value is a missing unit, or a 0 that was meant as "no limit". Either would delete the share. */
const MIN_BUDGET = 1_000_000

/** Part of the budget for pins on an embedded node. Deleted blocks use up to an eighth of its files until a compaction. */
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

/** @param collectsGarbage - applies to Kubo, whose unpinned blocks may belong to its owner */
export function volunteerInit(
  budget: number,
  { kind }: { kind: 'kubo' | 'embedded' },
  collectsGarbage: boolean
): VolunteerInit {
  if (kind === 'kubo') return { budget, collectsGarbage }
  return { budget: budget * EMBEDDED_EFFICIENCY, ownsNode: true, collectsGarbage: true }
}
