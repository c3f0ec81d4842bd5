import { randomBytes } from 'node:crypto'
import { basename, resolve } from 'node:path'
import { cidToText, compareText, parseCid } from '@ipfs-cluster/api'
import type { AddedOutput } from '@ipfs-cluster/api'
import { readContent } from '@ipfs-cluster/client'
import type { AddEntry } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import type { ManifestDraft } from '../cache/manifest.ts'
import type { Link, UploadCache } from '../cache/upload-cache.ts'
import { isFatal, reasonOf, SnapshotError } from '../errors.ts'
import { collectEntries, isStream } from '../files/entries.ts'
import type { LocalEntry, Source } from '../files/interface.ts'
import { SAMPLE_SIZE } from '../files/survey.ts'
import { isDirectoryPath, localEntries } from '../files/walk.ts'
import type { WalkOptions } from '../files/walk.ts'
import { encrypt } from '../format/cipher.ts'
import type { KeyFile } from '../format/key-file.ts'
import type { Index } from '../format/pages.ts'
import { sortableName } from '../system-path.ts'
import type { EncryptedDirectory } from '../tree/encrypted-directory.ts'
import { DagBuilder } from './dag-builder.ts'
import { DirectoryWriter } from './directory-writer.ts'
import type { WriterInit } from './directory-writer.ts'
import { profileOf } from './incremental.ts'
import type { BuildContext, ChangedFile, IncrementalSource, UploadSource } from './interface.ts'
import { importVersion, ObjectCache } from './object-cache.ts'
import { encryptingStore, scopeOf } from './objects.ts'
import type { WrittenDirectory } from './page-writer.ts'
import { importQuery, liveRoots, openCache } from './source.ts'
import type { SourceInit } from './source.ts'

/** Names that the peer receives instead of the real ones. */
const FILE_NAME = 'encrypted.age'
const DIRECTORY_NAME = 'encrypted'

/** The newest version that a key of the user has written for the alias in the recorded history, or why there is none. */
export type Previous =
  | { readonly directory: EncryptedDirectory; readonly index: Index }
  | { readonly index?: undefined; readonly reason: string }

export interface EncryptionInit extends SourceInit {
  /** Wraps the sources in a directory. Required for several of them. */
  readonly wrap: boolean
  /** Identifies the cluster, so that an upload without an alias can resume. */
  readonly cluster: string
  /** The header of the new index, except that `counter` is the counter of the previous version. */
  readonly header: Pick<Index, 'alias' | 'owner' | 'history' | 'counter' | 'recipients'>
  /** The keys that authenticate the index. Undefined for a writer that has only public keys. */
  readonly keyFile: KeyFile | undefined
  readonly previous: Previous
  readonly warn: (text: string) => void
  /** Called before the upload of an encrypted directory ends. If it throws, the peer pins nothing. */
  readonly onWritten?: (written: WrittenDirectory) => void
  /** Called once the peer has acknowledged the upload of an encrypted directory. */
  readonly onAdded?: (written: WrittenDirectory) => Promise<void>
}

/** @throws SnapshotError for a source that cannot be added */
export async function checkSources(init: Pick<EncryptionInit, 'sources' | 'wrap' | 'walk'>): Promise<void> {
  await filesOf(init)
  await isDirectory(init)
}

/**
 * Presents the sources as an encrypted directory that reuses the pieces of earlier runs. Without an alias, a single
 * file becomes one age file.
 *
 * @throws SnapshotError for a source that cannot be added
 */
export async function encryptedSource(init: EncryptionInit): Promise<UploadSource> {
  const { previous, keyFile, walk } = init
  await checkSources(init)
  if (init.alias === undefined && !(await isDirectory(init))) {
    const files = (): Promise<AsyncIterable<LocalEntry>> => filesOf(init)
    const publicKeys = new Set(init.header.recipients.map(({ key }) => key))
    async function* file(): AsyncGenerator<AddEntry, void, void> {
      for await (const { content = '' } of await files())
        yield { type: 'file', name: FILE_NAME, content: encrypt(readContent(content), publicKeys) }
    }
    return { entries: async () => file(), files, [Symbol.dispose]() {} }
  }
  const shared = { ...init.header, options: importQuery(init.params) }
  const cache = await prepareCache(init, shared)
  // A page key is not reused in another scope, because a former recipient can have a copy of it.
  const isSameScope = previous.index !== undefined && scopeOf(previous.index) === scopeOf(shared)
  const earlierKey = isSameScope ? previous.index?.key : cache?.setting('key')
  const key = earlierKey ?? randomBytes(32).toString('hex')
  cache?.saveSetting('key', key)
  const identities = keyFile?.privateKeys ?? []
  const keepsRootMode = walk.preserveMode === true
  return new DirectorySource(init, cache, { header: { ...shared, key }, identities, keepsRootMode })
}

type WriterSettings = Pick<WriterInit, 'header' | 'identities' | 'keepsRootMode'>

class DirectorySource implements UploadSource, IncrementalSource {
  readonly isUnique = true
  readonly isStream: boolean
  readonly cache: UploadCache | undefined
  readonly incremental: IncrementalSource | undefined
  readonly #init: EncryptionInit
  readonly #settings: WriterSettings
  #written: WrittenDirectory | undefined

  constructor(init: EncryptionInit, cache: UploadCache | undefined, settings: WriterSettings) {
    this.#init = init
    this.#settings = settings
    this.isStream = init.sources.some(isStream)
    this.cache = cache
    this.incremental = cache && this
  }

  files(): Promise<AsyncIterable<LocalEntry>> {
    return filesOf(this.#init)
  }

  async entries(): Promise<AsyncIterable<AddEntry>> {
    const builder = new DagBuilder(profileOf(this.#init.params))
    return produced<AddEntry>((emit) => {
      const onFile = (path: string, content: Uint8Array): Promise<void> =>
        emit({ type: 'file', name: `${DIRECTORY_NAME}/${path}`, content })
      const store = encryptingStore(this.#settings.header.recipients, builder, onFile)
      return this.#write(undefined, { store, cache: new ObjectCache() })
    })
  }

  async sample(): Promise<CID[]> {
    const { cache } = this
    return cache?.withImports(() => cache.sample(SAMPLE_SIZE)) ?? []
  }

  async *build({ target, profile, signal, onEntry }: BuildContext): AsyncGenerator<AddedOutput, void, void> {
    const builder = new DagBuilder(profile, target)
    const store = encryptingStore(this.#settings.header.recipients, builder, () => signal.throwIfAborted())
    yield outputOf(await this.#write(this.cache, { store, cache: new ObjectCache(this.cache), onEntry }))
  }

  changes(): AsyncIterable<ChangedFile> {
    const nothing = async (): Promise<Link> => ({ cid: parseCid('bafkqaaa'), size: 0 })
    const dryRun = {
      store: { put: nothing, directory: nothing },
      cache: new ObjectCache(this.cache, { isReadOnly: true })
    }
    return produced<ChangedFile>((onChanged) => this.#write(this.cache, { ...dryRun, onChanged }))
  }

  async onAdded(root: CID): Promise<void> {
    // The index names its pages by the CIDs that this machine has computed, so any other root is an error.
    if (this.#written?.root.cid.equals(root) !== true)
      throw new SnapshotError(
        'ERR_FAILED',
        `the peer has pinned ${cidToText(root)}, which is not the uploaded directory. Use another peer.`
      )
    await this.#init.onAdded?.(this.#written)
  }

  [Symbol.dispose](): void {
    this.cache?.[Symbol.dispose]()
  }

  /** @param unchanged - the cache of the files that need not be read */
  async #write(
    unchanged: UploadCache | undefined,
    init: Omit<WriterInit, keyof WriterSettings>
  ): Promise<WrittenDirectory> {
    const manifest = await manifestOf(this.#init)
    manifest?.reset()
    const writer = new DirectoryWriter({ ...this.#settings, ...init, manifest })
    const written = await writer.write(await filesOf(this.#init, unchanged), this.#init.walk.live)
    // Writing the last piece may have read files after the end of the walk, so the check is repeated.
    this.#init.walk.live?.check()
    this.#init.onWritten?.(written)
    this.#written = written
    return written
  }
}

/** @returns undefined for a small directory without an alias, which a regular upload sends faster */
async function prepareCache(
  init: EncryptionInit,
  shared: Pick<Index, 'history' | 'recipients' | 'options'>
): Promise<UploadCache | undefined> {
  const { alias, survey, cluster, sources, previous, warn } = init
  if (alias === undefined && !survey.isLarge) return undefined
  // Without an alias, the cache only resumes an interrupted upload, so it is named by the cluster and the sources.
  const name = alias?.id ?? JSON.stringify([cluster, sources.map((source) => isStream(source) || resolve(source))])
  const cache = await openCache(init, name, scopeOf(shared))
  if (previous.index === undefined || scopeOf(previous.index) !== scopeOf(shared)) {
    const reason = previous.index === undefined ? previous.reason : differenceOf(previous.index, shared)
    if (cache.isEmpty && liveRoots(alias?.described).length > 0) warn(`uploading all files again: ${reason}`)
    return cache
  }
  const onError = (error: unknown): void => {
    if (isFatal(error)) throw error
    warn(`uploading some files again: ${reasonOf(error)}`)
  }
  const reader = {
    builder: new DagBuilder(profileOf(init.params)),
    identities: init.keyFile?.privateKeys ?? [],
    onError
  }
  await cache.fill(() => importVersion(cache, previous.directory, reader))
  return cache
}

/**
 * Returns the manifest draft. The row of a single file stores its name, but the manifest lists that file as the root.
 */
async function manifestOf(init: EncryptionInit): Promise<ManifestDraft | undefined> {
  const { manifest } = init
  if (manifest === undefined || (await isDirectory(init))) return manifest
  return { ...manifest, add: (entry) => manifest.add({ ...entry, path: '' }) }
}

function differenceOf(previous: Index, { history, options }: Pick<Index, 'history' | 'options'>): string {
  if (previous.history !== history) return 'the previous version belongs to another history'
  return `the ${previous.options === options ? 'recipients' : 'import options'} have changed`
}

/** Runs a producer that waits until each of its values is taken. Leaving the loop makes its next `emit` reject. */
async function* produced<T>(
  produce: (emit: (value: T) => Promise<void>) => Promise<unknown>
): AsyncGenerator<T, void, void> {
  const { readable, writable } = new TransformStream<T, T>()
  const writer = writable.getWriter()
  const producing = produce((value) => writer.write(value)).finally(() => writer.close())
  // The reader can stop before it receives the error, so an empty handler prevents an unhandled rejection.
  producing.catch(() => {})
  yield* readable
  await producing
}

export function outputOf({ root }: WrittenDirectory): AddedOutput {
  return { name: DIRECTORY_NAME, cid: root.cid, size: root.size, bytes: 0, allocations: [] }
}

async function isDirectory({
  sources: [first = ''],
  wrap
}: Pick<EncryptionInit, 'sources' | 'wrap'>): Promise<boolean> {
  return wrap || (!isStream(first) && (await isDirectoryPath(first)))
}

function filesOf(
  { sources, wrap, walk }: Pick<EncryptionInit, 'sources' | 'wrap' | 'walk'>,
  cache?: UploadCache
): Promise<AsyncIterable<LocalEntry>> {
  return sources.some(isStream) && !wrap ? collectEntries(sources, walk) : treeOf(sources, wrap, { ...walk, cache })
}

/**
 * Returns the entries of all sources below one root, in the order of their rows. Checks every source before reading
 * any.
 */
async function treeOf(
  paths: readonly Source[],
  wrap: boolean,
  options: WalkOptions
): Promise<AsyncIterable<LocalEntry>> {
  const sources = new Map<string, AsyncIterator<LocalEntry>>()
  for (const path of paths) {
    if (isStream(path))
      throw new SnapshotError(
        'ERR_BAD_SOURCE',
        'cannot encrypt a URL or standard input as part of a directory. Add it separately.'
      )
    // Resolving gives "." and ".." their real names.
    const absolute = resolve(path)
    const name = sortableName(basename(absolute))
    if (wrap && (name === '' || sources.has(name)))
      throw new SnapshotError(
        'ERR_BAD_SOURCE',
        `${path} has no unique name in the encrypted directory. Add it separately.`
      )
    const entries = await localEntries(absolute, {
      ...options,
      preserveMode: true,
      preserveMtime: true,
      isByParent: true
    })
    sources.set(name, entries[Symbol.asyncIterator]())
  }
  /** Yields the next entries of a source, up to a limit. */
  async function* take(source: AsyncIterator<LocalEntry>, limit: number): AsyncGenerator<LocalEntry, void, void> {
    for (let i = 0; i < limit; i++) {
      const next = await source.next()
      if (next.done === true) return
      yield wrap ? { ...next.value, name: `/${next.value.name}` } : next.value
    }
  }
  async function* entries(): AsyncGenerator<LocalEntry, void, void> {
    const sorted = [...sources].sort(([a], [b]) => compareText(a, b)).map(([, source]) => source)
    if (wrap) yield { type: 'directory', name: '' }
    // Rows are sorted by parent, so the top entries of all sources precede their children.
    for (const source of sorted) yield* take(source, 1)
    for (const source of sorted) yield* take(source, Infinity)
    options.live?.check()
  }
  return entries()
}
