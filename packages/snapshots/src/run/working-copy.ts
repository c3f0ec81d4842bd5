/**
 * Records the version of each alias that this machine last downloaded to a path, or uploaded from that path as a whole
 * (docs/reference/aliases.md#working-copies). An edit is never recorded, even one from this machine, because it changes
 * no local copy. Without a record, the peer still refuses to replace such a newest version.
 */
import type { Alias } from '@ipfs-cluster/api'
import { Manifests } from '../cache/manifest.ts'
import { reasonOf } from '../errors.ts'
import { identityOf, isSameIdentity } from '../files/source-id.ts'
import type { Identity } from '../files/source-id.ts'
import { upgradeSeen } from '../legacy/records.ts'
import { splitAliasName } from '../trust/record.ts'
import { versionNumber } from './alias.ts'
import type { Entries } from './record-store.ts'
import type { Session } from './session.ts'

/** Maximum number of paths recorded per alias. A job can use a new temporary directory for each run. */
const MAX_COPIES = 100

export interface Seen {
  /** The ID of the version. */
  readonly version: string
  /** The CID of the version. Absent if its tree does not correspond to the path, as with a wrapped directory. */
  readonly root?: string | undefined
  /**
   * The source of the upload, or the default source of the downloaded path. A mismatch reveals a record from another
   * machine.
   */
  readonly source?: string | undefined
  /** The identity of the path. A mismatch reveals a copy of the directory, or a new one. */
  readonly identity?: Identity | undefined
  readonly isDownload: boolean
  /** True if the user has chosen to download this version although a newer one existed. @default false */
  readonly isOlder?: boolean | undefined
}

type Entry = Partial<Seen>

/** The seen versions of one alias by local path, most recent last. */
type Copies = Record<string, Entry | undefined>

/** A local path that tracks an alias. */
export class WorkingCopy {
  /** The absolute path, without symbolic links. For a stream, its name. */
  readonly path: string
  readonly #session: Session

  constructor(session: Session, path: string) {
    this.path = path
    this.#session = session
  }

  /** Finds the record of the same directory under any path, or else the record of the path. */
  async find(alias: Alias | undefined): Promise<Seen | undefined> {
    if (alias === undefined) return undefined
    const keys = this.#keysOf(alias)
    // Version IDs have a random part, so a version that was seen under another address counts if this alias lists it.
    const isListed = (seen: Seen): boolean => alias.versions.some(({ version }) => version === seen.version)
    const found = Object.entries(await this.#session.store.read('seen-versions'))
      .filter(([key]) => key.endsWith(` ${alias.name}`))
      .flatMap(([key, copies]) =>
        Object.entries((copies ?? {}) as Copies).map(([path, seen]) => ({ key, path, seen: upgradeSeen(seen) }))
      )
      .flatMap(({ key, path, seen }) => (isSeen(seen) && (keys.includes(key) || isListed(seen)) ? { path, seen } : []))
      .sort((a, b) => versionNumber(b.seen.version) - versionNumber(a.seen.version))
    return (found.find(({ seen }) => this.isProvenBy(seen)) ?? found.find(({ path }) => path === this.path))?.seen
  }

  /** True if the path is the very directory or file of a record. Without a creation time, an inode proves nothing. */
  isProvenBy({ identity }: Entry): boolean {
    return identity?.created !== undefined && isSameIdentity(identity, identityOf(this.path))
  }

  /**
   * Records the version that the path matches. Never rejects: the operation has succeeded, and a missing record only
   * causes extra refusals.
   */
  async record(alias: Alias, seen: Entry): Promise<void> {
    const { store, warn } = this.#session
    const changesTo = (entries: Entries): Entries => {
      const changed = this.#keysOf(alias).flatMap((key) => {
        const { [this.path]: before, ...others } = (entries[key] ?? {}) as Copies
        // A directory that has moved keeps only one record.
        const isMoved = ([, other]: [string, Entry | undefined]): boolean =>
          seen.identity?.created !== undefined && isSameIdentity(seen.identity, other?.identity)
        const kept = Object.fromEntries(
          Object.entries(others)
            .filter((each) => !isMoved(each))
            .slice(1 - MAX_COPIES)
        )
        return JSON.stringify(before) === JSON.stringify(seen) ? [] : [[key, { ...kept, [this.path]: seen }] as const]
      })
      return Object.fromEntries(changed)
    }
    try {
      await store.update('seen-versions', changesTo)
    } catch (error) {
      // After an upload, the peer still recognizes the source, so only a download needs the warning.
      if (seen.isDownload === true)
        warn(
          `cannot record the download: ${reasonOf(error)}. Fix that and download again before you upload from this path`
        )
    }
  }

  /** Opens the manifests. `NAME` and `USER:NAME` share them, because version IDs distinguish owners and clusters. */
  openManifests(alias: string): Promise<Manifests> {
    const { cacheDirectory, onCacheFailure } = this.#session
    return Manifests.open(cacheDirectory, `${splitAliasName(alias).name} ${this.path}`, onCacheFailure)
  }

  #keysOf({ name }: Alias): string[] {
    return this.#session.store.hosts.map((host) => `${host} ${name}`)
  }
}

function isSeen(value: Partial<Seen> | undefined): value is Seen {
  return typeof value?.version === 'string'
}
