import type { BigIntStats } from 'node:fs'
import { resolve } from 'node:path'
import type { Io } from '@ipfs-cluster/cli-kit'

/** The directory of the caches; undefined for a user without a home. */
export function cacheDirectory({ env }: Pick<Io, 'env'>): string | undefined {
  const base = env.XDG_CACHE_HOME || (env.HOME ? `${env.HOME}/.cache` : undefined)
  return base === undefined ? undefined : resolve(base, 'ipfs-cluster-ctl')
}

/** Changes with every write to a file, because no program can set its ctime. The device number can change at a reboot. */
export function stampOf({ ino, size, mtimeNs, ctimeNs }: BigIntStats): string {
  return `${ino}:${size}:${mtimeNs}:${ctimeNs}`
}

/** Milliseconds that a timestamp can lag behind a write: a few ticks of the kernel, or the two seconds of FAT. */
const RESOLUTION = { fine: 50, coarse: 2050 }

/**
 * True if a further write could have left the stamp of a file unchanged, as in https://git-scm.com/docs/racy-git.
 *
 * @param readAt - Unix milliseconds before the file was read
 */
export function isRacy({ mtimeMs, ctimeMs, mtimeNs, ctimeNs }: BigIntStats, readAt: number): boolean {
  const resolutionOf = (time: bigint): number => (time % 1_000_000_000n === 0n ? RESOLUTION.coarse : RESOLUTION.fine)
  // On FAT, the ctime is that of the creation.
  return Number(ctimeMs) > readAt - resolutionOf(ctimeNs) || Math.abs(Number(mtimeMs) - readAt) < resolutionOf(mtimeNs)
}
