import { readdirSync, readlinkSync } from 'node:fs'
import { resolve } from 'node:path'
import { nameFromBytes, nameToBytes } from '@ipfs-cluster/api'

const NON_ASCII = /[^\0-\x7f]/

/** Converts a path for `node:fs`, restoring the exact bytes of the name on the disk. See `nameFromBytes`. */
export function systemPath(path: string): string | Buffer {
  return path.isWellFormed() ? path : Buffer.from(nameToBytes(path))
}

/** Like `resolve`. In Bun, the functions of `node:path` replace the bytes that are not UTF-8. */
export function absolutePath(path: string): string {
  if (path.isWellFormed()) return resolve(path)
  const end = path.lastIndexOf('/') + 1
  const parent = end === 0 ? '.' : path.slice(0, end - 1) || '/'
  const directory = absolutePath(parent).replace(/\/$/, '')
  return `${directory}/${path.slice(end)}`
}

/** Like `dirname`, but empty for a top-level path. In Bun, `node:path` replaces the bytes that are not UTF-8. */
export function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('/')))
}

/** The names in a directory, sorted by their bytes. A name that the file system lists twice is returned once. */
export function readNames(directory: string): string[] {
  const names = [...new Set(readdirSync(systemPath(directory), 'latin1'))].sort()
  return names.map((name) => (NON_ASCII.test(name) ? nameFromBytes(Buffer.from(name, 'latin1')) : name))
}

/** The target of a symbolic link. */
export function readTarget(path: string): string {
  return nameFromBytes(readlinkSync(systemPath(path), 'buffer'))
}

/** Text that sorts like the bytes of a name. */
export function sortableName(name: string): string {
  return NON_ASCII.test(name) ? Buffer.from(nameToBytes(name)).toString('latin1') : name
}

/** True for a valid name of an entry in a directory. Any other text could lead out of the directory. */
export function isFileName(name: string): boolean {
  return !['', '.', '..'].includes(name) && !/[/\0]/.test(name)
}

/** Formats a count, such as `1 path` or `2 paths`. */
export function countOfPaths(count: number): string {
  return count === 1 ? '1 path' : `${count} paths`
}
