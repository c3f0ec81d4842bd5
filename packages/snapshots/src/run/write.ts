import { defaultAddParams, importOptionsToParams } from '@ipfs-cluster/api'
import type { AddedOutput, AddParams, Alias, AliasTarget, RetentionChanges } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { causeOf, invalid, refusal, SnapshotError } from '../errors.ts'
import { checkNotEmpty } from '../files/empty-source.ts'
import { isStream } from '../files/entries.ts'
import type { Source } from '../files/interface.ts'
import { LiveFiles } from '../files/live-files.ts'
import { surveyOf } from '../files/survey.ts'
import { ARCHIVE_WALK, checkNoLinks, followedPath, isDirectoryPath } from '../files/walk.ts'
import type { WalkOptions } from '../files/walk.ts'
import { keyIdsOf } from '../trust/exclusion.ts'
import { NO_RECORD, splitAliasName } from '../trust/record.ts'
import type { TrustRecord } from '../trust/record.ts'
import type { ChangedFile, TransferProgress, UploadSource } from '../writer/interface.ts'
import { plainSource } from '../writer/source.ts'
import type { SourceInit } from '../writer/source.ts'
import { changedFiles, checkComplete, upload } from '../writer/upload.ts'
import { callerOf, findAlias, liveVersions, requireExtended } from './alias.ts'
import { CopyUpload } from './copy-upload.ts'
import { checkNotPublished } from './plaintext.ts'
import type { AliasRecord } from './records.ts'
import { Session } from './session.ts'
import type { SessionInit } from './session.ts'

/** The leading bits that the size hint of encrypted content keeps. More would reveal the size of each new file. */
const HINT_BITS = 3

export interface WriteSnapshotInit extends SessionInit {
  /** A directory, a file or a stream. Several paths are wrapped in one directory. */
  readonly source: Source | readonly Source[]
  /** `NAME` or `OWNER:NAME`. @default the content gets a pin of its own */
  readonly alias?: string | undefined
  /**
   * False stores plaintext, which any IPFS node can read. `unset` is for a user who has made no choice, as with `add`
   * without the flag. It stores plaintext too, but refuses an `archive` unless the cluster is known to be private, or the
   * alias is plain already.
   *
   * @default true
   */
  readonly encrypt?: boolean | 'unset' | undefined
  /**
   * Stores dot files, modes, owners and times, and lets only this source add snapshots to the alias. Without it, `params`
   * selects what is stored.
   *
   * @default true
   */
  readonly archive?: boolean | undefined
  /** Users and age public keys that can also decrypt the snapshot. @default those that the record has */
  readonly recipients?: readonly string[] | undefined
  /** Users and public keys that can no longer decrypt new versions. @default none */
  readonly droppedRecipients?: readonly string[] | undefined
  /** @default the alias keeps its rules */
  readonly retention?: RetentionChanges | undefined
  /** Fails unless the alias points to this content, which the snapshot then replaces. @default no condition */
  readonly ifCid?: CID | undefined
  /** Names the origin of the snapshots, as for a container. @default a hash of the host name and the path */
  readonly sourceName?: string | undefined
  /**
   * Accepts empty input, a rollback, another source and changes that were not downloaded. For the owner, it also hands
   * the alias over to this key.
   *
   * @default false
   */
  readonly force?: boolean | undefined
  /** Accepts content under a tenth of the size of the current version. @default false */
  readonly allowsShrink?: boolean | undefined
  /** Sends content without `encrypt` to an encrypted alias, as for files that are encrypted already. @default false */
  readonly allowsPlaintext?: boolean | undefined
  /**
   * The options of the import and of the pin, such as its replication factors.
   *
   * @default those of the cluster. A new plain snapshot uses the chunker buzhash
   */
  readonly params?: Partial<Omit<AddParams, 'alias'>> | undefined
  /** Returns true for a relative path to leave out. The path of a directory ends with a slash. @default none */
  readonly ignores?: WalkOptions['ignores']
  /** Reads every file, even if the cache lists it as unchanged. @default false */
  readonly ignoresCache?: boolean | undefined
  /** Allows `onOutput` to omit the entries of unchanged directories. @default true without `onOutput` */
  readonly needsOnlyRoot?: boolean | undefined
  readonly onProgress?: ((progress: TransferProgress) => void) | undefined
  /** Receives the result for each entry, and that for the root last. Encrypted entries have none. */
  readonly onOutput?: ((output: AddedOutput) => void) | undefined
}

/**
 * Stores content, usually as a version of an alias. An unchanged source adds no version.
 *
 * @returns the root of the content. A version becomes current once it is replicated.
 * @throws SnapshotError with `remedies` for a refusal; for a source that is empty or not readable; with
 *   `ERR_INCOMPLETE_SNAPSHOT` after it has stored the paths that it could read; and the errors of the client
 */
export async function writeSnapshot(client: ClusterClient, init: WriteSnapshotInit): Promise<CID> {
  const session = new Session(client, init)
  const { warn, signal } = session
  using run = await startRun(session, init, false)
  const { source, survey } = run
  const total = survey.isComplete ? survey.bytes : undefined
  const onProgress = (progress: TransferProgress): void => init.onProgress?.({ ...progress, total })
  let root: CID | undefined
  try {
    for await (const output of upload(client, source, run, { onProgress, warn, signal })) {
      // The age files of a directory mean nothing to the user, so they are not reported.
      if (encrypts(init) && output.name.includes('/')) continue
      if (output.warning !== undefined) warn(output.warning)
      init.onOutput?.(output)
      root = output.cid ?? root
    }
  } catch (error) {
    signal?.throwIfAborted()
    throw run.explain(error)
  }
  if (root === undefined) throw invalid('the peer has not confirmed the upload')
  await source.onAdded?.(root)
  if (!encrypts(init)) await run.local?.update(() => ({ isEncrypted: false }))
  await run.copy?.commit(root)
  checkComplete(run.walk.live)
  return root
}

/** Yields the files that {@link writeSnapshot} would send, and changes nothing. @throws like `writeSnapshot` */
export async function* previewSnapshot(
  client: ClusterClient,
  init: WriteSnapshotInit
): AsyncGenerator<ChangedFile, void, void> {
  using run = await startRun(new Session(client, init), init, true)
  try {
    for await (const file of changedFiles(client, run.source, run.params)) {
      init.signal?.throwIfAborted()
      yield file
    }
  } catch (error) {
    throw run.explain(error)
  }
  checkComplete(run.walk.live)
}

/**
 * True if the caller must encrypt, or this machine has recorded the alias as encrypted, which no peer can undo. For an
 * administrator who adds to the alias of a user, the setting of that user also applies.
 */
export async function mustEncrypt(
  client: ClusterClient,
  init: Pick<WriteSnapshotInit, 'alias' | keyof SessionInit>
): Promise<boolean> {
  const { alias, signal } = init
  if (alias !== undefined && (await new Session(client, init).recordOf(alias).read()).isEncrypted) return true
  const caller = await callerOf(client, signal)
  const { owner } = splitAliasName(alias ?? '')
  if (caller?.encrypt === true || owner === undefined || caller?.permissions.includes('admin:read') === false)
    return caller?.encrypt === true
  await requireExtended(client, 'deploy to an alias', signal)
  return (await client.access.user(owner, { signal })).encrypt === true
}

/** An upload that has passed the local checks. */
interface Run extends SourceInit, Disposable {
  readonly source: UploadSource
  readonly local: AliasRecord | undefined
  readonly copy: CopyUpload | undefined
  /** Converts an error of the upload. */
  explain(error: unknown): unknown
}

async function startRun(session: Session, init: WriteSnapshotInit, isDryRun: boolean): Promise<Run> {
  const { archive = true, force = false, sourceName, ifCid, recipients, droppedRecipients } = init
  const encrypt = encrypts(init)
  // Ignoring the recipients would publish content that the caller meant to encrypt.
  if (!encrypt && (recipients?.length ?? 0) > 0) throw new SnapshotError('ERR_FAILED', 'recipients need encryption')
  const local = init.alias === undefined ? undefined : session.recordOf(init.alias)
  // The record is read first, so that a record that cannot be updated fails the run before the upload.
  const record = (await local?.read()) ?? NO_RECORD
  const { wrap, ...prepared } = await prepare(session, init, { local, record, isDryRun })
  const { sources, params, alias } = prepared
  const keyFile = encrypt ? await session.keys() : undefined
  const isLocal = params.format === 'unixfs' && !sources.some(isStream)
  const settings = {
    sources,
    filters: prepared.walk,
    isLocal,
    wrap,
    archive,
    encrypt,
    keyFile,
    force,
    sourceName,
    ifCid
  }
  const copy = local && (await CopyUpload.open(session, { ...settings, name: local.name, described: alias?.described }))
  try {
    await copy?.check()
    const keyIds = local && keyFile && keyIdsOf(local.name, keyFile.publicKeys)
    const target = params.alias && { ...params.alias, ...copy?.conditions, keyIds }
    const common = { ...prepared, params: { ...params, alias: target }, manifest: isDryRun ? undefined : copy?.draft }
    const encryption = {
      local,
      copy,
      record,
      wrap,
      recipients,
      droppedRecipients,
      force,
      hasSourceName: sourceName !== undefined
    }
    const { source, checksSizeAlone } = encrypt
      ? await (await import('./encrypted-add.ts')).encryptedUpload(session, { ...common, ...encryption })
      : { source: await plainSource(common), checksSizeAlone: false }
    if (checksSizeAlone && target !== undefined) target.refusesShrink = false
    return {
      ...common,
      source,
      local,
      copy,
      explain: (error) => causeOf(error) ?? copy?.explain(error) ?? error,
      [Symbol.dispose]() {
        source[Symbol.dispose]()
        copy?.[Symbol.dispose]()
      }
    }
  } catch (error) {
    copy?.[Symbol.dispose]()
    throw error
  }
}

/** Checks the sources, and starts the run of an alias. In the result, `wrap` is the value that the caller requested. */
async function prepare(
  session: Session,
  init: WriteSnapshotInit,
  { local, record, isDryRun }: { local: AliasRecord | undefined; record: TrustRecord; isDryRun: boolean }
): Promise<SourceInit & { wrap: boolean }> {
  const { client, signal, cacheDirectory, onCacheFailure } = session
  const { archive = true, force = false, ignoresCache = false } = init
  const encrypt = encrypts(init)
  const isSnapshot = archive || encrypt
  const given = [init.source].flat()
  // An empty path would select the working directory.
  if (isSnapshot && given.includes('')) throw new SnapshotError('ERR_FAILED', 'the path of a source is empty')
  const sources = await Promise.all(
    given.map(async (each) => (isSnapshot && !isStream(each) ? followedPath(each) : each))
  )
  const params: AddParams = { ...defaultAddParams(), ...init.params, ...(archive && ARCHIVE_WALK) }
  params.wrap ||= sources.length > 1
  if (params.redundancy !== 'none') await requireExtended(client, 'use erasure coding', signal)
  const { target, described } = local === undefined ? NO_ALIAS : await openAlias(session, local.name, init)
  if (sources.length > 1 && (described?.writers.length ?? 0) > 0) checkNoLinks(given)
  // The peer would refuse the plaintext, but only after it has received some, so the run fails first.
  if (!encrypt && init.allowsPlaintext !== true && (record.isEncrypted || described?.encrypt === true))
    throw refusal('ERR_ENCRYPTED_ALIAS', `the alias ${local?.name} is encrypted`, {
      text: 'To add to it',
      add: { encrypt: true }
    })
  if (archive && init.encrypt === 'unset') await checkNotPublished(session, described)
  params.alias = target && { ...target, refusesShrink: await refusesShrink(init, sources, params) }
  if (target !== undefined && archive && !encrypt && usesBuzhash(init, described)) params.chunker = 'buzhash'
  const walk = {
    ...params,
    // Skipping a path can take a second pass, which a stream does not allow.
    live: isSnapshot ? new LiveFiles(session.warn, { skipsUnreadable: !sources.some(isStream) }) : undefined,
    ignores: init.ignores,
    // The cache directory is omitted, because it changes during the scan.
    omitted: isSnapshot || local !== undefined ? cacheDirectory : undefined,
    needsContent: local !== undefined && !force
  }
  if (walk.needsContent) checkNotEmpty(sources, walk)
  // The encrypted pages store the wrapping directory, the modes and the times, so these import options are turned off.
  if (encrypt) Object.assign(params, { wrap: false, preserveMode: false, preserveMtime: false })
  const extensions = importOptionsToParams(params).map(([name]) => name)
  if (extensions.length > 0) await requireExtended(client, `import with ${extensions.join(', ')}`, signal)
  const survey = surveyOf(sources, walk, described !== undefined)
  const size = survey.isLarge ? survey.allocatedBytes : 0
  params.sizeHint = init.params?.sizeHint ?? (encrypt ? roundedDown(size) : size)
  const alias = local && { id: local.id, described }
  const needsOnlyRoot = init.needsOnlyRoot ?? init.onOutput === undefined
  const options = { cacheDirectory, onCacheFailure, ignoresCache, isDryRun, needsOnlyRoot }
  return { sources, walk, params, survey, alias, wrap: walk.wrap, ...options }
}

function encrypts({ encrypt }: WriteSnapshotInit): boolean {
  return encrypt !== false && encrypt !== 'unset'
}

const NO_ALIAS = { target: undefined, described: undefined }

/** Starts the run before any file is read, so that older content cannot replace the content of a later run. */
async function openAlias(
  { client, signal }: Session,
  name: string,
  { retention, ifCid }: WriteSnapshotInit
): Promise<{ target: AliasTarget; described: Alias | undefined }> {
  await requireExtended(client, 'deploy to an alias', signal)
  const [run, described] = await Promise.all([
    client.aliases.startRun(name, { signal }),
    findAlias(client, name, signal)
  ])
  return { target: { name, ...retention, ifCid, run }, described }
}

/**
 * True for a snapshot or a dump, unless the user has confirmed its size. A deployment of a directory can have any size.
 */
async function refusesShrink(
  init: WriteSnapshotInit,
  [first = '', ...others]: readonly Source[],
  { format }: AddParams
): Promise<boolean> {
  if (init.force === true || init.allowsShrink === true) return false
  if (init.archive !== false || encrypts(init)) return true
  if (others.length > 0 || format !== 'unixfs') return false
  return isStream(first) || !(await isDirectoryPath(first).catch(() => false))
}

/**
 * True if a plain snapshot should use buzhash, whose chunks survive an insertion into a file, unlike fixed-size chunks.
 * An alias that uses another chunker keeps it, so that existing blocks are still reused.
 */
function usesBuzhash({ params }: WriteSnapshotInit, alias: Alias | undefined): boolean {
  const [newest] = liveVersions(alias)
  return params?.chunker === undefined && (newest === undefined || newest.chunker === 'buzhash')
}

function roundedDown(size: number): number {
  const step = 2 ** Math.max(0, size.toString(2).length - HINT_BITS)
  return size - (size % step)
}
