// oxlint-disable-next-line eslint-js/no-restricted-syntax -- This is the one caller.
import { statfs } from 'node:fs/promises'

/** Space of a file system, in bytes. */
export interface DiskSpace {
  /** Space that is available to this user. */
  readonly free: number
  readonly total: number
}

/** Measures the file system that contains a path. Lint forbids other callers of `statfs`. */
export async function diskSpace(path: string): Promise<DiskSpace> {
  // Blocks are counted in units of `frsize`. `bsize` is the preferred transfer size, which is 256 times that on virtiofs.
  const { bavail, blocks, frsize } = await statfs(path)
  return { free: bavail * frsize, total: blocks * frsize }
}
