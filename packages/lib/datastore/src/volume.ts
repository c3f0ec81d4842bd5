import { existsSync, lstatSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { dirname } from 'node:path'

const MOUNTS = '/proc/self/mountinfo'

/**
 * True if a directory is a mount point or a symbolic link. Such a directory cannot be replaced by renaming, and files
 * next to it may be on another disk.
 */
export function isVolume(path: string): boolean {
  if (!existsSync(path)) return false
  const stats = lstatSync(path)
  if (stats.isSymbolicLink()) return true
  if (!existsSync(MOUNTS)) return stats.dev !== statSync(dirname(path)).dev
  // A bind mount can have the device of its parent, so the mount table is searched. Its fifth field is the mount point,
  // with octal escapes.
  const escaped = realpathSync(path).replaceAll(
    /[ \t\n\\]/g,
    (char) => `\\${char.charCodeAt(0).toString(8).padStart(3, '0')}`
  )
  return readFileSync(MOUNTS, 'utf8')
    .split('\n')
    .some((line) => line.split(' ')[4] === escaped)
}
