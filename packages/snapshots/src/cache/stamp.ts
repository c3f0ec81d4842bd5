import type { BigIntStats } from 'node:fs'

/**
 * Returns a stamp that changes with each write to a file, because no program can set the ctime. Only a write to a
 * memory mapping can leave the times unchanged. The device number is omitted, because it can change at a reboot.
 */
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
  // On FAT, the ctime is the creation time, so the mtime is checked too.
  return Number(ctimeMs) > readAt - resolutionOf(ctimeNs) || Math.abs(Number(mtimeMs) - readAt) < resolutionOf(mtimeNs)
}
