import { hash } from 'node:crypto'
import { statSync } from 'node:fs'
import { hostname } from 'node:os'

/**
 * Returns the default for `AliasTarget.source`. The ID is not secret: a peer can confirm a guess.
 *
 * @param path - absolute, without symbolic links
 */
export function sourceIdOf(path: string): string {
  return hash('sha256', `${hostname()}\0${path}`).slice(0, 16)
}

/** Identifies a directory or a file on its disk. A copy has another identity, even at the same path. */
export interface Identity {
  readonly inode: string
  /** Nanoseconds since the Unix epoch. Absent if the file system stores no creation time. */
  readonly created?: string | undefined
}

/** @returns undefined if the path cannot be examined */
export function identityOf(path: string): Identity | undefined {
  try {
    const { ino, birthtimeNs } = statSync(path, { bigint: true })
    return { inode: String(ino), created: birthtimeNs > 0n ? String(birthtimeNs) : undefined }
  } catch {
    return undefined
  }
}

export function isSameIdentity(a: Identity | undefined, b: Identity | undefined): boolean {
  return a !== undefined && a.inode === b?.inode && a.created === b.created
}
