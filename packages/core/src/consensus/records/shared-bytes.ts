import { compareText } from '@ipfs-cluster/api'
import type { VersionBase } from '@ipfs-cluster/api'

/** A live version of an alias, as far as it affects the quota of its owner. */
export interface VersionCost {
  /** The ID of the version's pin request. */
  readonly id: string
  /** The pin key of the version's CID. */
  readonly key: string
  readonly base?: Pick<VersionBase, 'id' | 'sharedBytes'> | undefined
}

/**
 * Returns the bytes by which the versions of one owner cost less than the sum of their distinct CIDs. Only the oldest
 * version with a CID counts, and only if its base is older and kept. Each chain of bases therefore ends with a version
 * that costs its full size, and no block is free.
 */
export function sharedBytes(versions: Iterable<VersionCost>): number {
  const ids = new Set<string>()
  const keys = new Set<string>()
  let bytes = 0
  for (const { id, key, base } of [...versions].sort((a, b) => compareText(a.id, b.id))) {
    if (base !== undefined && ids.has(base.id) && !keys.has(key)) bytes += base.sharedBytes
    ids.add(id)
    keys.add(key)
  }
  return bytes
}
