/** Reads POSIX ACLs with the programs of the system, because Node.js and Bun cannot read extended attributes. */
import type { SpawnSyncOptions } from 'node:child_process'
import process from 'node:process'
import { nameToBytes } from '@ipfs-cluster/api'

/** The bits of a mode that have the permissions of the group. With an ACL, they have its mask instead. */
export const GROUP_BITS = 0o070

const OTHER_BITS = 0o007

/** The limit of an entry without an ACL. */
export const UNLIMITED: number = GROUP_BITS | OTHER_BITS

/** The limit of an entry whose ACL is unknown. */
export const NO_GROUP: number = OTHER_BITS

/** The path under which a program finds the descriptor that it gets as its standard input. */
const INPUT = '/proc/self/fd/0'

/** For each path, the bits that its group and others can have. Undefined unless all paths were read. */
type Limits = number[] | undefined

export interface AclReader {
  /** False if it can only detect an ACL, and then allows the group nothing. */
  readonly isExact: boolean
  /** @param paths - absolute. None is a symbolic link */
  read(paths: readonly string[]): Limits
  /** Reads an open entry, which can have any path. */
  readOpen(descriptor: number): Limits
}

const GETFACL_FLAGS = ['--access', '--omit-header', '--numeric', '--no-effective', '--absolute-names']

const GETFACL: AclReader = {
  isExact: true,
  read(paths) {
    // Only standard input can pass names that are not UTF-8, but it has one name in each line.
    if (paths.some((path) => /[\n\r]/.test(path))) return undefined
    const input = nameToBytes(`${paths.join('\n')}\n`)
    return parseAcls(outputOf('getfacl', [...GETFACL_FLAGS, '--physical', '-'], { input }))
  },
  readOpen: (descriptor) => parseAcls(outputOf('getfacl', [...GETFACL_FLAGS, INPUT], { stdio: [descriptor] }))
}

/** The `ls` of BusyBox marks no ACL, and refuses the last flag. */
const LS_FLAGS = ['-dlnqU', '--time-style=iso']

const LS: AclReader = {
  isExact: false,
  read: (paths) =>
    paths.every((path) => path.isWellFormed()) ? parseListing(outputOf('/bin/ls', [...LS_FLAGS, ...paths])) : undefined,
  readOpen: (descriptor) => parseListing(outputOf('/bin/ls', [...LS_FLAGS, '-L', INPUT], { stdio: [descriptor] }))
}

/** The reader that works, by the value of PATH. */
const found = new Map<string | undefined, AclReader | undefined>()

/** @returns undefined if no program of this machine can detect an ACL */
export function findAclReader(): AclReader | undefined {
  const { PATH } = process.env
  if (!found.has(PATH))
    found.set(
      PATH,
      [GETFACL, LS].find((reader) => reader.read(['/'])?.length === 1)
    )
  return found.get(PATH)
}

/** An empty line ends each ACL. */
function parseAcls(output: string | undefined): Limits {
  return output?.match(/(^.+\n)+/gm)?.map(limitOf)
}

/** Without the ACL, named users and groups count as others, who must therefore not get what it denies them. */
function limitOf(acl: string): number {
  const bitsOf = (entry: string): number[] =>
    Array.from(acl.matchAll(new RegExp(`^${entry}:(...)`, 'gm')), ([, text = '']) =>
      parseInt(text.replaceAll(/[rwx]/g, '1').replaceAll('-', '0'), 2)
    )
  const [group = 0] = bitsOf('group:')
  const named = bitsOf(String.raw`\w+:\d+`)
  const limits = named.length === 0 ? [] : [...named, ...bitsOf('mask:')]
  return (group << 3) | limits.reduce((common, bits) => common & bits, OTHER_BITS)
}

/** `ls` prints a plus sign after the mode of an entry with an ACL. */
function parseListing(output: string | undefined): Limits {
  return output?.match(/^.{11}/gm)?.map((mode) => (mode.endsWith('+') ? NO_GROUP : UNLIMITED))
}

/** @returns undefined if the program is missing, or fails */
function outputOf(program: string, args: readonly string[], options?: SpawnSyncOptions): string | undefined {
  // Most commands start no program, so the module is loaded only now.
  const { spawnSync } = process.getBuiltinModule('node:child_process')
  const env = { PATH: process.env.PATH, LC_ALL: 'C' }
  try {
    const { status, stdout } = spawnSync(program, args, { ...options, env, maxBuffer: Infinity })
    return status === 0 ? stdout.toString('latin1') : undefined
  } catch {
    return undefined
  }
}
