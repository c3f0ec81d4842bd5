/** Reads the manifests and the lease that fe4d6e92 wrote to a bucket. */
import { createHash } from 'node:crypto'
import { realpathSync, statSync } from 'node:fs'
import { hostname } from 'node:os'

/**
 * The entry of a large block had this value in place of the leaf flag, which is 0 or 1. As many bytes from the start of
 * the block followed its multihash.
 */
export const HEAD_SIZE = 16

/** True if a lease names its repo by a hash that includes the hostname. Later leases name an inode. */
export function isHashedRepo(repo: string): boolean {
  return /^(?=.*[a-f])[\da-f]{16}$/.test(repo)
}

/** The name of a repo in such a lease. */
export function hashedRepo(path: string): string {
  const place = [hostname(), realpathSync(path), statSync(path, { bigint: true }).ino]
  return createHash('sha256').update(place.join('\0')).digest('hex').slice(0, 16)
}
