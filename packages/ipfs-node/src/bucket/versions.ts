import type { AbortOptions } from '@libp2p/interface'
import { BucketError } from '../errors.ts'
import { WARNING } from '../repo/refusal.ts'
import type { PruneOptions } from './interface.ts'
import { parseObjectName } from './manifest.ts'
import { LEASE_OBJECT } from './prefix-lease.ts'

/** ID of a version that was written while versioning was off or suspended. The next such write reuses it. */
export const NULL_VERSION = 'null'
/** Maximum number of noncurrent versions in a listing. The next cleanup finds the rest. */
const MAX_LISTED = 10_000
/** Milliseconds until a warning is repeated. */
const WARNING_INTERVAL = 24 * 3_600_000
const LIFECYCLE_RULE = 'add a lifecycle rule that expires noncurrent versions'

/** A version or a delete marker. */
export interface Version {
  name: string
  id: string
  isLatest: boolean
  /** Size and ETag of the version; absent for a delete marker. */
  content?: { size: number; etag: string | undefined }
}

/** The requests of a versioned bucket. They fail with a `BucketError`. */
export interface VersionRequests {
  readonly url: string
  /** @returns the ID of the current version; undefined if the object does not exist */
  head(name: string, options: AbortOptions): Promise<string | undefined>
  /** Deletes a version or, without an ID, the object. @returns the ID of the delete marker, if there is one */
  delete(name: string, id: string | undefined, options: AbortOptions): Promise<string | undefined>
  /** Lists the versions of all objects whose name starts with `start`. */
  list(start: string, options: AbortOptions): AsyncIterable<Version>
}

/**
 * Makes overwrites and deletions free their space in a versioned bucket (docs/dev/decisions/0072-blocks-in-s3.md). If
 * the service refuses that, they still succeed, and a warning is logged.
 */
export class Versions {
  readonly #requests: VersionRequests
  readonly #log: (message: string) => void
  /** Times of the last warnings, by subject. */
  readonly #warnedAt = new Map<string, number>()
  /**
   * True once versioning was detected. The flag stays set, because old versions remain when versioning is suspended.
   */
  #isVersioned = false
  /** Whether the service deletes only the version that a request names. Undefined until that is tested. */
  #honorsIds: boolean | undefined

  constructor(requests: VersionRequests, log: (message: string) => void) {
    this.#requests = requests
    this.#log = log
  }

  /**
   * Records the version ID of a read. The ID of a write proves nothing: Garage sends one, but does not keep versions.
   */
  observe(id: string | undefined): void {
    if (id !== undefined && id !== NULL_VERSION) this.#isVersioned = true
  }

  /** Calls `write`, and deletes the version that it has replaced. @returns false if that deletion has failed */
  async replace(name: string, write: () => Promise<void>, options: AbortOptions): Promise<boolean> {
    const mayHaveVersions = this.#isVersioned && this.#honorsIds !== false
    const previous = mayHaveVersions ? await this.#requests.head(name, options) : undefined
    await write()
    // The write may have reused the null version, so that version is not deleted.
    if (previous === undefined || previous === NULL_VERSION) return true
    try {
      await this.#requests.delete(name, previous, options)
    } catch (err) {
      if (!(err instanceof BucketError)) throw err
      this.#warnOfDeletion(err)
      return false
    }
    // The lease is the first object to be overwritten, so this test puts no blocks at risk.
    this.#honorsIds ??= (await this.#requests.head(name, options)) !== undefined
    if (!this.#honorsIds) await write()
    return true
  }

  /** Deletes an object with all its versions. A delete marker hides the versions that the service keeps. */
  async delete(name: string, options: AbortOptions): Promise<void> {
    // While versioning is suspended, the lease has no version ID, and MinIO does not report a delete marker, so the
    // object itself is checked for a version ID.
    if (!this.#isVersioned) this.observe(await this.#requests.head(name, options))
    if (!this.#isVersioned) {
      const marker = await this.#requests.delete(name, undefined, options)
      if (marker === undefined) return
      this.#isVersioned = true
      if (!(await this.#tryDelete(name, marker, options))) return
    }
    if (await this.#deleteVisible(name, options)) await this.#deleteHidden(name, options)
    else await this.#requests.delete(name, undefined, options)
  }

  /** See `Bucket.prune`. */
  async prune({ beforeDelete, ...options }: PruneOptions): Promise<void> {
    const { obsolete, keptBytes } = planCleanup(await this.#list('', options))
    if (keptBytes > 0) {
      this.#warn(
        'kept',
        `it has ${keptBytes} bytes in deleted or overwritten objects. The node keeps them, as they may be the only ` +
          `copy of pinned blocks. If all pins are healthy, delete them, or ${LIFECYCLE_RULE}`
      )
    }
    for (const { name, id } of obsolete) {
      await beforeDelete()
      if (!(await this.#tryDelete(name, id, options))) return
    }
  }

  /** Deletes the current version until none is left, which needs no permission to list. @returns false if one stays */
  async #deleteVisible(name: string, options: AbortOptions): Promise<boolean> {
    const deleted = new Set<string>()
    while (deleted.size < MAX_LISTED) {
      const id = await this.#requests.head(name, options)
      if (id === undefined) return true
      if (deleted.has(id) || !(await this.#tryDelete(name, id, options))) return false
      deleted.add(id)
    }
    return false
  }

  async #deleteHidden(name: string, options: AbortOptions): Promise<void> {
    const versions = (await this.#list(name, options)).versions.filter((version) => version.name === name)
    // The markers go last, so that the object never reappears.
    const ordered = versions.toSorted((a, b) => Number(a.content === undefined) - Number(b.content === undefined))
    for (const { id } of ordered) if (!(await this.#tryDelete(name, id, options))) return
  }

  /** Returns no versions if the service rejects the request. */
  async #list(start: string, options: AbortOptions): Promise<Listing> {
    const versions: Version[] = []
    let noncurrent = 0
    try {
      for await (const version of this.#requests.list(start, options)) {
        versions.push(version)
        if (!version.isLatest || version.content === undefined) this.#isVersioned = true
        if (!version.isLatest && ++noncurrent === MAX_LISTED) return { versions, isComplete: false }
      }
      return { versions, isComplete: true }
    } catch (err) {
      if (!(err instanceof BucketError) || err.rejection === undefined) throw err
      if (this.#isVersioned) {
        const problem = `the node cannot list versions (${err.rejection}), so those that a crash leaves take up space`
        this.#warn('list', `${problem}. Allow s3:ListBucketVersions, or ${LIFECYCLE_RULE}`)
      }
      return { versions: [], isComplete: false }
    }
  }

  /** @returns false if the service rejects the request */
  async #tryDelete(name: string, id: string, options: AbortOptions): Promise<boolean> {
    try {
      await this.#requests.delete(name, id, options)
      return true
    } catch (err) {
      if (!(err instanceof BucketError) || err.rejection === undefined) throw err
      this.#warnOfDeletion(err)
      return false
    }
  }

  #warnOfDeletion({ rejection, fault }: BucketError): void {
    this.#warn(
      'delete',
      `the node cannot delete old versions (${rejection ?? fault}), so garbage ` +
        `collection frees no space. Allow s3:DeleteObjectVersion and turn off Object Lock retention, or ${LIFECYCLE_RULE}`
    )
  }

  #warn(subject: string, problem: string): void {
    const now = performance.now()
    if (now < (this.#warnedAt.get(subject) ?? -Infinity) + WARNING_INTERVAL) return
    this.#warnedAt.set(subject, now)
    this.#log(`${WARNING}${this.#requests.url} is in a versioned bucket, and ${problem}`)
  }
}

interface Listing {
  versions: readonly Version[]
  isComplete: boolean
}

/** Selects the versions whose deletion loses nothing, and adds up the noncurrent versions of blocks that must stay. */
function planCleanup({ versions, isComplete }: Listing): { obsolete: Version[]; keptBytes: number } {
  const obsolete: Version[] = []
  let keptBytes = 0
  for (const [name, history] of Map.groupBy(versions, (version) => version.name)) {
    const isLease = name === LEASE_OBJECT
    if (!isLease && parseObjectName(/^(.*)\.(car|idx)$/.exec(name)?.[1] ?? '') === undefined) continue
    const current = history.find(({ isLatest }) => isLatest)?.content
    const hasOnlyMarkers = isComplete && history.every(({ content }) => content === undefined)
    const isObsolete = ({ id, isLatest, content }: Version): boolean => {
      // An upload may have reused this ID since the listing, so the null version is kept.
      if (id === NULL_VERSION && !isLease) return false
      if (hasOnlyMarkers) return true
      if (isLatest || current === undefined) return false
      return isLease || content === undefined || (content.etag !== undefined && content.etag === current.etag)
    }
    for (const version of history) {
      if (isObsolete(version)) obsolete.push(version)
      else if (!version.isLatest && !isLease) keptBytes += version.content?.size ?? 0
    }
  }
  return { obsolete, keptBytes }
}
