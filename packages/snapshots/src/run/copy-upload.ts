/** Uploads a working copy as a version of its alias (docs/reference/aliases.md#working-copies). */
import { readdirSync } from 'node:fs'
import { realpath } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { cidToText } from '@ipfs-cluster/api'
import type { Alias, AliasTarget } from '@ipfs-cluster/api'
import { hasCode } from '@ipfs-cluster/client'
import { messageOf } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { ManifestDraft, Manifests } from '../cache/manifest.ts'
import { refusal, shrunken } from '../errors.ts'
import type { Remedy, RemedyRestore } from '../errors.ts'
import { isStream } from '../files/entries.ts'
import type { Source } from '../files/interface.ts'
import { findLeftovers, Omissions } from '../files/local-content.ts'
import { identityOf, isSameIdentity, sourceIdOf } from '../files/source-id.ts'
import type { Identity } from '../files/source-id.ts'
import type { Filters } from '../files/walk.ts'
import type { KeyFile } from '../format/key-file.ts'
import { splitAliasName } from '../trust/record.ts'
import { findAlias, liveVersions, versionWith } from './alias.ts'
import type { Session } from './session.ts'
import { checkFinished, giveUpUnfinished } from './unfinished-source.ts'
import type { Job } from './unfinished-source.ts'
import { WorkingCopy } from './working-copy.ts'
import type { Seen } from './working-copy.ts'

/** Maximum number of paths that a message lists. */
const MAX_LISTED = 20

/** The length of the name of an alias that leaves space for a suffix. */
const MAX_STEM = 58

export interface CopyUploadInit {
  /** The name of the alias, as the user has typed it. */
  readonly name: string
  /** The alias as the peer reports it. Undefined before the first version. */
  readonly described: Alias | undefined
  readonly sources: readonly Source[]
  /** Selects the entries of the sources. */
  readonly filters: Filters
  /** False if the version is not a copy of local files, as with a stream or a CAR file. */
  readonly isLocal: boolean
  /** True if the version wraps the sources in an additional directory. */
  readonly wrap: boolean
  readonly archive: boolean
  readonly encrypt: boolean
  /** The key file of an encrypted upload. */
  readonly keyFile: KeyFile | undefined
  readonly force: boolean
  readonly sourceName: string | undefined
  /** The content that the user has chosen to replace. */
  readonly ifCid: CID | undefined
}

export class CopyUpload implements Disposable {
  /** Receives the entries of the upload. Absent if a download could not update the sources. */
  readonly draft: ManifestDraft | undefined
  readonly seen: Seen | undefined
  readonly #session: Session
  readonly #init: CopyUploadInit
  readonly #copy: WorkingCopy
  /** The identity of the path before any file is read. */
  readonly #identity: Identity | undefined
  readonly #manifests: Manifests | undefined
  /**
   * Detects downloaded paths that the upload excludes. Undefined unless the last operation on the copy was a download.
   */
  readonly #omissions: Omissions | undefined

  private constructor(
    session: Session,
    init: CopyUploadInit,
    { copy, seen, manifests }: { copy: WorkingCopy; seen: Seen | undefined; manifests: Manifests | undefined }
  ) {
    this.#session = session
    this.#init = init
    this.#copy = copy
    this.#identity = init.isLocal ? identityOf(copy.path) : undefined
    this.seen = seen
    this.#manifests = manifests
    const draft = manifests?.draft()
    this.#omissions = draft !== undefined && seen?.isDownload === true ? new Omissions(draft) : undefined
    this.draft = this.#omissions?.draft ?? draft
  }

  /** Opens the working copy. Several paths stand for their parent directory, as in `add dir/*`. */
  static async open(session: Session, init: CopyUploadInit): Promise<CopyUpload> {
    const paths = pathsOf(init)
    const [first = ''] = paths
    const path = paths.length > 1 ? dirname(first) : first
    const copy = new WorkingCopy(session, init.sources.some(isStream) ? path : await realpath(path).catch(() => path))
    const isWhole = paths.length > 1 ? paths.every((each) => dirname(resolve(each)) === resolve(path)) : !init.wrap
    const seen = await copy.find(init.described)
    const manifests = init.isLocal && isWhole ? await copy.openManifests(init.name) : undefined
    return new CopyUpload(session, init, { copy, seen, manifests })
  }

  /** The conditions under which the peer accepts the upload. */
  get conditions(): Pick<AliasTarget, 'ifSeen' | 'source' | 'takeOver'> {
    const { force, ifCid, described } = this.#init
    const ifSeen = force || ifCid !== undefined ? undefined : (this.seen?.version ?? 'none')
    const source = this.#source
    if (source === undefined) return { ifSeen }
    const replaced = versionWith(described, ifCid)?.version ?? this.seen?.version
    const received = this.#isFromHere || this.#isRenamed ? replaced : undefined
    return { ifSeen, source, takeOver: force ? 'always' : received }
  }

  /** The source ID of the path on this machine. */
  get defaultSource(): string {
    return sourceIdOf(this.#copy.path)
  }

  /** The restore that updates the copy. */
  get restore(): RemedyRestore {
    const { name, archive, encrypt, keyFile } = this.#init
    const path = keyFile === undefined || keyFile.isPersonal === true ? undefined : resolve(keyFile.path)
    return { alias: name, target: this.#copy.path, archive, encrypt, keyFile: path }
  }

  /** The remedy for a directory that may be unrelated to the alias. */
  get ownAlias(): Remedy {
    const { name, described } = this.#init
    // A teammate can create aliases only under their own name.
    const stem = described?.writers.length ? splitAliasName(name).name : name
    const alias = `${stem.slice(0, stem.indexOf(':') + 1 + MAX_STEM).replace(/\.$/, '')}-${this.defaultSource.slice(0, 4)}`
    return { text: 'To give this source an alias of its own', add: { alias } }
  }

  /** @throws SnapshotError if a restore is unfinished, or has left a conflict or paths that the alias has removed */
  async check(): Promise<void> {
    const { force, ifCid, described } = this.#init
    if (!force) await checkFinished(this.#session.restores, this.#job)
    const manifest = this.seen && this.#manifests?.find(this.seen.version)
    if (manifest === undefined || force) return
    const { path: root } = this.#copy
    if (manifest.conflict !== undefined)
      throw refusal('ERR_UNMERGED', `the last download has left a conflict in ${resolve(root, manifest.conflict)}`, {
        text: 'Rename your file. To download the version in the alias',
        restore: this.restore
      })
    const removed = ifCid === undefined ? findLeftovers(root, manifest.entries('removed')).unchanged : []
    if (removed.length === 0) return
    const cid = described?.versions.find(({ version }) => version === manifest.version)?.cid
    throw refusal(
      'ERR_UNMERGED',
      `this upload would bring back paths that the alias has removed: ${this.#list(removed.map(({ path }) => path))}`,
      { text: 'Delete them, or move them out of the directory.' },
      cid && { text: 'To add them again', add: { ifCid: cid } }
    )
  }

  /** Converts a refusal of the peer. Returns any other error unchanged. */
  explain(error: unknown): unknown {
    // A writer that cannot decrypt the previous version cannot compare the plaintext instead.
    const otherCause = this.#init.encrypt ? 'an earlier release has stored it without compression' : undefined
    if (hasCode(error, 'ERR_SHRUNKEN')) return shrunken(messageOf(error), otherCause)
    const { seen } = this
    const versions = liveVersions(this.#init.described)
    const [newest] = versions
    const replace = (text: string): Remedy | undefined => newest && { text, add: { ifCid: newest.cid } }
    // A download would replace the files that the user has chosen to restore.
    const isRestored = seen?.isOlder === true && (this.#isFromHere || this.#isRenamed || this.#source === undefined)
    const keep = isRestored && replace('To upload the restored files as the next version')
    const download = !isRestored && this.#canDownload() && { text: this.#downloadText(), restore: this.restore }
    if (hasCode(error, 'ERR_UNSEEN_VERSION'))
      return refusal(
        'ERR_UNSEEN_VERSION',
        messageOf(error),
        keep || download,
        !isRestored && replace('If you have merged its changes yourself'),
        { text: 'To replace that version in any case', add: { force: true } }
      )
    if (!hasCode(error, 'ERR_OTHER_SOURCE')) return error
    const isBehind = seen !== undefined && seen.version !== newest?.version
    const sourceName = versions.find(({ source }) => source)?.source
    return refusal(
      'ERR_OTHER_SOURCE',
      messageOf(error),
      keep || (isBehind && download),
      this.ownAlias,
      sourceName !== undefined && { text: 'If this machine or directory replaces the earlier one', add: { sourceName } }
    )
  }

  /** Records that the copy matches a new version. Never rejects: the upload has succeeded. */
  async commit(root: CID): Promise<void> {
    const { client, notify, restores } = this.#session
    // If that fails, the next upload is only refused again.
    if (this.#init.force) await giveUpUnfinished(restores, this.#job).catch(() => {})
    const alias = await findAlias(client, this.#init.name).catch(() => undefined)
    const version = versionWith(alias, root)?.version
    if (alias === undefined || version === undefined) return
    this.#warnOfOmissions()
    if (this.#isRenamed)
      notify(`${this.#copy.path} continues the alias ${this.#init.name} under a new host name or path.`)
    this.draft?.commit({ version }, this.seen?.version)
    const seen = { version, root: this.draft && cidToText(root), source: this.#source, identity: this.#identity }
    await this.#copy.record(alias, { ...seen, isDownload: false })
  }

  [Symbol.dispose](): void {
    this.#manifests?.[Symbol.dispose]()
  }

  get #job(): Job {
    const { described, sources, filters } = this.#init
    return { restore: this.restore, described, paths: sources.filter((each) => typeof each === 'string'), filters }
  }

  /** The source ID of a snapshot. Undefined for a deployment, which can come from anywhere. */
  get #source(): string | undefined {
    const { archive, sourceName } = this.#init
    return sourceName ?? (archive ? this.defaultSource : undefined)
  }

  /**
   * True if this source has made the record. A container gets a different host name in each run, and a download has no
   * source name, so after a download any explicit name counts.
   */
  get #isFromHere(): boolean {
    const { seen } = this
    return (
      seen !== undefined && (seen.source === this.#source || (seen.isDownload && this.#init.sourceName !== undefined))
    )
  }

  /** True if the very directory of the record has another source ID, because its host or its path was renamed. */
  get #isRenamed(): boolean {
    const { seen } = this
    const hasSources = seen?.source !== undefined && this.#source !== undefined
    return hasSources && !this.#isFromHere && this.#copy.isProvenBy(seen)
  }

  /**
   * False if the paths are only some entries of their directory, such as a home directory, in which a download must not
   * create files.
   */
  #canDownload(): boolean {
    if (this.#manifests === undefined) return false
    const paths = new Set(pathsOf(this.#init).map((each) => resolve(each)))
    try {
      return this.#init.sources.length === 1 || readdirSync(this.#copy.path).length <= paths.size
    } catch {
      return false
    }
  }

  #downloadText(): string {
    return isSameIdentity(this.seen?.identity, this.#identity)
      ? 'To receive that version and keep your changes'
      : 'To receive that version, with any file that is missing here'
  }

  #warnOfOmissions(): void {
    const manifest = this.seen && this.#manifests?.find(this.seen.version)
    const omitted = manifest && this.#omissions?.among(this.#copy.path, manifest.entries('matched'))
    if (omitted === undefined || omitted.length === 0) return
    const problem = `the new version lacks paths that you have received from the alias: ${this.#list(omitted)}`
    this.#session.warn(`${problem}. To keep them, include them in the upload.`)
  }

  /** Formats paths for a message. @param paths - relative to the working copy */
  #list(paths: readonly string[]): string {
    const listed = paths.slice(0, MAX_LISTED).map((path) => join(this.#copy.path, path))
    const more = paths.length > MAX_LISTED ? ` and ${paths.length - MAX_LISTED} more` : ''
    return listed.join(', ') + more
  }
}

function pathsOf({ sources }: CopyUploadInit): string[] {
  return sources.map((source) => (isStream(source) ? source.name : source))
}
