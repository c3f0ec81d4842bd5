/**
 * Finds the permissions of the group for entries with a POSIX ACL. Their mode has the mask of the ACL in that place, so
 * a restore would grant the group all that the ACL grants to anyone.
 *
 * Starting a program takes as long as walking a hundred files, so the entries are read in batches. A change of an ACL
 * changes the ctime, so the cache keeps the result for each *run* of consecutive entries under a hash of their stamps.
 */
import { hash } from 'node:crypto'
import type { BigIntStats } from 'node:fs'
import process from 'node:process'
import { isRacy } from '../cache/stamp.ts'
import type { UploadCache } from '../cache/upload-cache.ts'
import { findAclReader, GROUP_BITS, NO_GROUP, UNLIMITED } from './acl-readers.ts'
import type { AclReader } from './acl-readers.ts'
import { release } from './directories.ts'
import type { SourceTree } from './source-tree.ts'

/** The entries of a run. It ends at an inode that `average` divides, so a new entry changes only its own run. */
const RUN = { average: 64n, max: 256 }

/** The number of entries by which the walk gets ahead of the upload, to fill a batch. */
const MAX_BATCH = 2048

const INSTALL = 'Install getfacl, from the package "acl"'

/** An entry below a source. */
export interface Child {
  /** The path relative to the source. Empty for the source itself. */
  readonly below: string
  readonly stats: BigIntStats
  /** The mode to store, if an ACL makes it differ from that in `stats`. */
  readonly mode?: number | undefined
}

interface Run {
  readonly children: readonly Child[]
  readonly key: string
  /** The modes that differ, by position. Undefined unless they are cached. */
  readonly cached: Record<number, number> | undefined
}

export interface AclsInit {
  readonly cache: Pick<UploadCache, 'setting' | 'saveSetting'> | undefined
  /** Receives the same text for each entry that it concerns. */
  readonly warn: (text: string) => void
}

/** Only Linux puts a mask into the mode. */
export const HAS_ACL_MASKS: boolean = process.platform === 'linux'

export class Acls {
  readonly #tree: SourceTree
  readonly #init: AclsInit

  constructor(tree: SourceTree, init: AclsInit) {
    this.#tree = tree
    this.#init = init
  }

  /** Yields the same entries in the same order, each with its `mode`. */
  *withModes(children: Iterable<Child>): Generator<Child, void, void> {
    const batch: Run[] = []
    let size = 0
    for (const each of runsOf(children)) {
      const key = `acl ${hash('sha256', each.map(({ stats }) => `${stats.ino}:${stats.ctimeNs}:${stats.mode}`).join())}`
      const text = this.#init.cache?.setting(key)
      const cached = text === undefined ? undefined : (JSON.parse(text) as Run['cached'])
      batch.push({ children: each, key, cached })
      size += each.length
      if (size < MAX_BATCH && batch[0]?.cached === undefined) continue
      yield* this.#resolve(batch.splice(0))
      size = 0
    }
    yield* this.#resolve(batch)
  }

  /** Returns the mode to store for a single entry. @param mode - as the system reports it */
  modeOf(below: string, mode: number): number {
    const reader = (mode & GROUP_BITS) === 0 ? undefined : findAclReader()
    return this.#limited(mode, reader, reader && this.#readOpen(reader, below))
  }

  *#resolve(batch: readonly Run[]): Generator<Child, void, void> {
    const readAt = Date.now()
    const asked = batch.flatMap(({ children, cached }) => (cached === undefined ? children.filter(mayHaveMask) : []))
    const reader = asked.length > 0 ? findAclReader() : undefined
    const limits = new Map(reader && this.#read(reader, asked))
    for (const { children, key, cached } of batch) {
      const modes = cached ?? {}
      if (cached === undefined) {
        for (const [i, child] of children.entries()) {
          const given = Number(child.stats.mode)
          const mode = mayHaveMask(child) ? this.#limited(given, reader, limits.get(child)) : given
          if (mode !== given) modes[i] = mode
        }
        // A guess is not kept, so that the installation of getfacl ends it.
        const isSure = (child: Child): boolean =>
          !mayHaveMask(child) || (reader?.isExact === true ? limits.has(child) : limits.get(child) === UNLIMITED)
        if (children.every((child) => isSure(child) && !isRacy(child.stats, readAt)))
          this.#init.cache?.saveSetting(key, JSON.stringify(modes))
      }
      for (const [i, child] of children.entries()) yield modes[i] === undefined ? child : { ...child, mode: modes[i] }
    }
  }

  /** Yields the limit of each entry that can be read. A failed batch is halved, to find the entry that has caused it. */
  *#read(reader: AclReader, children: readonly Child[]): Generator<[Child, number], void, void> {
    const root = this.#tree.absolute
    if (children.length === 0) return
    const limits = reader.read(children.map(({ below }) => (below === '' ? root : `${root}/${below}`)))
    if (limits?.length === children.length)
      return yield* children.map((child, i): [Child, number] => [child, limits[i] ?? NO_GROUP])
    const [first] = children
    if (children.length === 1 && first !== undefined) {
      const limit = this.#readOpen(reader, first.below)
      if (limit !== undefined) yield [first, limit]
      return
    }
    const present = children.filter(({ below }) => this.#exists(below))
    yield* this.#read(reader, present.slice(0, present.length >> 1))
    yield* this.#read(reader, present.slice(present.length >> 1))
  }

  /** @returns undefined if the entry has vanished, or its ACL cannot be read */
  #readOpen(reader: AclReader, below: string): number | undefined {
    let descriptor: number
    try {
      descriptor = this.#tree.hold(below)
    } catch {
      return undefined
    }
    const [limit] = reader.readOpen(descriptor) ?? []
    release(descriptor)
    if (limit === undefined)
      this.#init.warn(`cannot read the ACL of ${this.#tree.pathOf(below)}, so its group gets no permissions`)
    return limit
  }

  #exists(below: string): boolean {
    try {
      this.#tree.stats(below)
      return true
    } catch {
      return false
    }
  }

  /** @param limit - undefined if it is unknown */
  #limited(mode: number, reader: AclReader | undefined, limit: number | undefined): number {
    const { warn } = this.#init
    if (reader === undefined) {
      // Most group-writable trees have no ACL, and must keep working after a restore.
      const exceedsOthers = ((mode & GROUP_BITS) >> 3) & ~mode
      if (exceedsOthers !== 0) warn(`cannot detect ACLs, whose masks become the permissions of the group. ${INSTALL}`)
      return mode
    }
    if (limit === NO_GROUP && !reader.isExact)
      warn(`entries with an ACL are stored without permissions for the group. ${INSTALL}`)
    return mode & (~UNLIMITED | (limit ?? NO_GROUP))
  }
}

function mayHaveMask({ stats }: Child): boolean {
  return (Number(stats.mode) & GROUP_BITS) !== 0 && (stats.isFile() || stats.isDirectory())
}

function* runsOf(children: Iterable<Child>): Generator<Child[], void, void> {
  const run: Child[] = []
  for (const child of children) {
    run.push(child)
    if (child.stats.ino % RUN.average === 0n || run.length === RUN.max) yield run.splice(0)
  }
  if (run.length > 0) yield run
}
