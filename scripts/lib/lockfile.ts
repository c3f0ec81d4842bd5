import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './project.ts'
import { toolDirectory } from './tools.ts'

/** An npm package with the hash of its content. */
export interface LockedPackage {
  readonly name: string
  readonly version: string
  /** Hash of the tarball: `sha512-` and Base64. */
  readonly integrity: string
  /** SPDX expression. */
  readonly license: string
}

type Entries = Record<string, Omit<LockedPackage, 'name'>>

function readEntries(directory: string): Entries {
  return (JSON.parse(readFileSync(join(directory, 'package-lock.json'), 'utf8')) as { packages: Entries }).packages
}

/** Bun ships too, inside the executable of ctl. */
const packages = { ...readEntries(toolDirectory('bun')), ...readEntries(root) }

/**
 * Entry of a package in the lockfile. The package need not be installed on this machine.
 *
 * @param directory - relative to the root: `node_modules/NAME`, or nested in the directory of another package
 * @throws Error if the lockfile has no such entry
 */
export function lockedPackage(directory: string): LockedPackage {
  const locked = packages[directory]
  if (locked === undefined) throw new Error(`package-lock.json has no ${directory}`)
  const { version, integrity, license } = locked
  return {
    name: directory.slice(directory.lastIndexOf('node_modules/') + 'node_modules/'.length),
    version,
    integrity,
    license
  }
}
