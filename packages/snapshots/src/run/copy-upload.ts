/** Uploads a working copy as a version of its alias (docs/reference/aliases.md#working-copies). */
import { readdirSync } from 'node:fs'
import { realpath } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { cidToText, escapeBytes, escapeControls } from '@ipfs-cluster/api'
import type { Alias, AliasTarget } from '@ipfs-cluster/api'
import { ExitError, shellWord } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { hasCode } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { messageOf } from '@ipfs-cluster/runtime'
import { findLeftovers, Omissions, sourceIdOf } from '@ipfs-cluster/snapshots/files'
import type { CacheFailureListener, ManifestDraft, Manifests } from '@ipfs-cluster/snapshots/files'
import type { CID } from 'multiformats/cid'
import { EXIT } from '../exit-status.ts'
import { findAlias, versionWith } from '../find-alias.ts'
import { findSeen, openManifests, recordSeen } from '../get/seen.ts'
import type { Copy, Seen } from '../get/seen.ts'
import type { LocalAlias } from '../local-alias.ts'

/** Maximum number of paths that a message lists. */
const MAX_LISTED = 20

export interface CopyUploadInit {
  readonly io: Io
  readonly local: LocalAlias
  /** The alias as the peer reports it. Undefined before the first version. */
  readonly described: Alias | undefined
  /** The arguments of `add`. */
  readonly paths: readonly string[]
  /** False if the version is not a copy of local files, as with a stream or a CAR file. */
  readonly isLocal: boolean
  /** True if the version wraps the arguments in an additional directory. */
  readonly isWrapped: boolean
  readonly flags: {
    readonly archive: boolean
    readonly encrypt: boolean
    readonly force: boolean
    readonly source: string
  }
  /** True if the user has passed `--if` to name the content that the upload replaces. */
  readonly hasCondition: boolean
  readonly onCacheFailure: CacheFailureListener | undefined
}

export class CopyUpload implements Disposable {
  /** Receives the entries of the upload. Absent if a download could not update the arguments. */
  readonly draft: ManifestDraft | undefined
  readonly #init: CopyUploadInit
  readonly #copy: Copy
  readonly #seen: Seen | undefined
  readonly #manifests: Manifests | undefined
  /**
   * Detects downloaded paths that the upload excludes. Undefined unless the last operation on the copy was a download.
   */
  readonly #omissions: Omissions | undefined

  private constructor(init: CopyUploadInit, copy: Copy, seen: Seen | undefined, manifests: Manifests | undefined) {
    this.#init = init
    this.#copy = copy
    this.#seen = seen
    this.#manifests = manifests
    const draft = manifests?.draft()
    this.#omissions = draft !== undefined && seen?.isDownload === true ? new Omissions(draft) : undefined
    this.draft = this.#omissions?.draft ?? draft
  }

  /**
   * Opens the working copy. Several paths stand for their parent directory, as in `add dir/*`.
   *
   * @throws NewerFormatError if a newer version wrote the saved state of the working copy
   */
  static async open(init: CopyUploadInit): Promise<CopyUpload> {
    const { io, local, described, paths, isLocal, isWrapped } = init
    const [first = ''] = paths
    const path = paths.length > 1 ? dirname(first) : first
    const copy = { local, path: await realpath(path).catch(() => path) }
    const isWhole = paths.length > 1 ? paths.every((each) => dirname(resolve(each)) === resolve(path)) : !isWrapped
    const manifests = isLocal && isWhole ? await openManifests(io, copy, init.onCacheFailure) : undefined
    return new CopyUpload(init, copy, await findSeen(io, copy, described), manifests)
  }

  /** The conditions under which the peer accepts the upload. */
  get conditions(): Pick<AliasTarget, 'ifSeen' | 'source' | 'takeOver'> {
    const { flags, hasCondition } = this.#init
    const ifSeen = flags.force || hasCondition ? undefined : (this.#seen?.version ?? 'none')
    const source = this.#source
    if (source === undefined) return { ifSeen }
    // A container gets a different host name in each run, and `get` has no --source, so after a download any explicit
    // --source counts as this machine.
    const isFromHere = this.#seen?.source === source || (this.#seen?.isDownload === true && flags.source !== '')
    const received = isFromHere ? this.#seen?.version : undefined
    return { ifSeen, source, takeOver: flags.force ? 'always' : received }
  }

  /** @throws ExitError if the last download has left a conflict, or paths that the alias has removed */
  check(): void {
    const { flags, hasCondition, described } = this.#init
    const manifest = this.#seen && this.#manifests?.find(this.#seen.version)
    if (manifest === undefined || flags.force) return
    const { path: root } = this.#copy
    if (manifest.conflict !== undefined)
      throw refusal(`the last download has left a conflict in ${resolve(root, manifest.conflict)}`, [
        `Rename your file, and run "${this.#getCommand}". Then merge the two files, and repeat this command.`
      ])
    const removed = hasCondition ? [] : findLeftovers(root, manifest.entries('removed')).unchanged
    if (removed.length === 0) return
    const listed = this.#list(removed.map(({ path }) => path))
    const cid = described?.versions.find(({ version }) => version === manifest.version)?.cid
    throw refusal(`this upload would bring back paths that the alias has removed: ${listed}`, [
      'Delete them, or move them out of the directory.',
      ...(cid === undefined ? [] : [`To add them again, repeat this command with "--if ${cidToText(cid)}".`])
    ])
  }

  /** Adds the next steps to a refusal of the peer. Returns any other error unchanged. */
  explain(error: unknown): unknown {
    const download = `run "${this.#getCommand}", which keeps your changes. Then repeat this command.`
    const canDownload = this.#manifests !== undefined && this.#coversCopy()
    const newest = this.#init.described?.versions.find(({ state }) => state !== 'failed')?.cid
    if (hasCode(error, 'ERR_UNSEEN_VERSION'))
      return refusal(messageOf(error), [
        ...(canDownload ? [`To receive it, ${download}`] : []),
        ...(newest ? [`If you have merged its changes yourself, run "add" with "--if ${cidToText(newest)}".`] : []),
        'To replace that version instead, run "add" with --force.'
      ])
    if (hasCode(error, 'ERR_SHRUNKEN'))
      return new ExitError(`error : ${shown(messageOf(error))}`, EXIT.unreadable, {
        hints: [
          'Check that the volume is mounted, and that the program which writes the input has succeeded.',
          'If the content has shrunk on purpose, add --allow-shrink.'
        ]
      })
    if (!hasCode(error, 'ERR_OTHER_SOURCE')) return error
    const present = this.#init.described?.versions.find(({ source, state }) => source && state !== 'failed')?.source
    return refusal(messageOf(error), [
      'Give each machine and each directory an alias of its own.',
      ...(canDownload ? [`If this is a copy of the alias, ${download}`] : []),
      ...(present === undefined
        ? []
        : [`If only the host name or the path has changed, add "--source ${shellWord(present)}" to the job.`])
    ])
  }

  /** Records that the copy matches a new version. Never rejects: the upload has succeeded. */
  async commit(client: ClusterClient, root: CID | null | undefined): Promise<void> {
    const alias = await findAlias(client, this.#copy.local.name).catch(() => undefined)
    const version = versionWith(alias, root)?.version
    if (alias === undefined || version === undefined) return
    this.#warnOfOmissions()
    this.draft?.commit({ version }, this.#seen?.version)
    await recordSeen(this.#init.io, this.#copy, alias, { version, source: this.#source, isDownload: false })
  }

  [Symbol.dispose](): void {
    this.#manifests?.[Symbol.dispose]()
  }

  /**
   * False if the paths are only some entries of their directory, such as a home directory, in which a download must not
   * create files.
   */
  #coversCopy(): boolean {
    const { paths } = this.#init
    try {
      return (
        paths.length === 1 || readdirSync(this.#copy.path).length <= new Set(paths.map((each) => resolve(each))).size
      )
    } catch {
      return false
    }
  }

  #warnOfOmissions(): void {
    const manifest = this.#seen && this.#manifests?.find(this.#seen.version)
    const omitted = manifest && this.#omissions?.among(this.#copy.path, manifest.entries('matched'))
    if (omitted === undefined || omitted.length === 0) return
    const problem = `the new version lacks paths that you have received from the alias: ${this.#list(omitted)}`
    this.#init.io.stderr.write(`warning: ${shown(problem)}. To keep them, include them in this command.\n`)
  }

  /** Formats paths for a message. @param paths - relative to the working copy */
  #list(paths: readonly string[]): string {
    const listed = paths.slice(0, MAX_LISTED).map((path) => join(this.#copy.path, path))
    const more = paths.length > MAX_LISTED ? ` and ${paths.length - MAX_LISTED} more` : ''
    return listed.join(', ') + more
  }

  /** The source ID of a snapshot. Undefined for a deployment, which can come from anywhere. */
  get #source(): string | undefined {
    const { archive, source } = this.#init.flags
    return archive ? source || sourceIdOf(this.#copy.path) : undefined
  }

  get #getCommand(): string {
    const { flags, local } = this.#init
    const options = [flags.archive && '--archive', flags.encrypt && '--encrypt'].filter(Boolean)
    return ['ipfs-cluster-ctl get', ...options, '--output', shellWord(this.#copy.path), `@${local.name}`].join(' ')
  }
}

function refusal(problem: string, hints: readonly string[]): ExitError {
  return new ExitError(`error : ${shown(problem)}`, EXIT.refused, { hints: hints.map(shown) })
}

function shown(text: string): string {
  return escapeControls(escapeBytes(text))
}
