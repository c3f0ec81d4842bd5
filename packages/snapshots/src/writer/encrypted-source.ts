import { randomBytes } from 'node:crypto'
import { basename, resolve } from 'node:path'
import { cidToText, compareText } from '@ipfs-cluster/api'
import type { AddedOutput } from '@ipfs-cluster/api'
import { readContent } from '@ipfs-cluster/client'
import type { AddEntry } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import type { UploadCache } from '../cache/upload-cache.ts'
import { isFatal, reasonOf, SnapshotError } from '../errors.ts'
import { collectEntries, isStream } from '../files/entries.ts'
import type { LocalEntry, Source } from '../files/interface.ts'
import { SAMPLE_SIZE } from '../files/survey.ts'
import { isDirectoryPath, localEntries } from '../files/walk.ts'
import type { WalkOptions } from '../files/walk.ts'
import { encrypt } from '../format/cipher.ts'
import { DagBuilder } from '../format/dag-builder.ts'
import type { KeyFile } from '../format/key-file.ts'
import { scopeOf } from '../format/objects.ts'
import type { Index } from '../format/pages.ts'
import { sortableName } from '../system-path.ts'
import { DirectoryWriter, findObject } from './directory-writer.ts'
import type { AgeFile, WriterInit, WrittenDirectory } from './directory-writer.ts'
import { profileOf } from './incremental.ts'
import type { BuildContext, ChangedFile, IncrementalSource, UploadSource } from './interface.ts'
import type { Previous } from './previous.ts'
import { importQuery, liveRoots, openCache } from './source.ts'
import type { SourceInit } from './source.ts'

/** Names that the peer receives instead of the real ones. */
const FILE_NAME = 'encrypted.age'
export const DIRECTORY_NAME = 'encrypted'

export interface EncryptionInit extends SourceInit {
  /** Wraps the sources in a directory. Required for several of them. */
  readonly wrap: boolean
  /** Identifies the cluster, so that an upload without an alias can resume. */
  readonly cluster: string
  /** The `counter` is that of the previous version. */
  readonly header: Pick<Index, 'alias' | 'counter' | 'recipients'>
  /** Its keys authenticate the index. Undefined for a writer that has only public keys. */
  readonly keyFile: KeyFile | undefined
  readonly previous: Previous
  readonly warn: (text: string) => void
  /** Called once the peer has acknowledged the upload. The index is undefined for a single age file. */
  readonly onAdded?: (index: Index | undefined) => Promise<void>
}

/** @throws SnapshotError for a source that cannot be added */
export async function checkSources(init: Pick<EncryptionInit, 'sources' | 'wrap' | 'walk'>): Promise<void> {
  await filesOf(init)
  await isDirectory(init)
}

/**
 * The sources as one age file, or as an encrypted directory that reuses the age files of earlier runs.
 *
 * @throws SnapshotError for a source that cannot be added
 */
export async function encryptedSource(init: EncryptionInit): Promise<UploadSource> {
  const { previous, keyFile, walk } = init
  const files = (cache?: UploadCache): Promise<AsyncIterable<LocalEntry>> => filesOf(init, cache)
  if (!(await isDirectory(init))) {
    const publicKeys = new Set(init.header.recipients.map(({ key }) => key))
    async function* file(): AsyncGenerator<AddEntry, void, void> {
      for await (const { content = '' } of await files())
        yield { type: 'file', name: FILE_NAME, content: await encrypt(readContent(content), publicKeys) }
    }
    return { entries: async () => file(), files, onAdded: async () => init.onAdded?.(undefined), [Symbol.dispose]() {} }
  }
  const shared = { ...init.header, options: importQuery(init.params) }
  const cache = await prepareCache(init, shared)
  const key = previous.index?.key ?? cache?.setting('key') ?? randomBytes(32).toString('hex')
  cache?.saveSetting('key', key)
  const identities = keyFile?.privateKeys ?? []
  const keepsRootMode = walk.preserveMode === true
  return new DirectorySource(init, files, { header: { ...shared, key }, identities, keepsRootMode, cache })
}

class DirectorySource implements UploadSource, IncrementalSource {
  readonly isUnique = true
  readonly cache: UploadCache | undefined
  readonly incremental: IncrementalSource | undefined
  readonly files: (cache?: UploadCache) => Promise<AsyncIterable<LocalEntry>>
  readonly #init: EncryptionInit
  readonly #writer: Omit<WriterInit, 'builder'>
  #written: WrittenDirectory | undefined

  constructor(init: EncryptionInit, files: DirectorySource['files'], writer: Omit<WriterInit, 'builder'>) {
    this.#init = init
    this.#writer = writer
    this.files = files
    this.cache = writer.cache
    this.incremental = writer.cache && this
  }

  async entries(): Promise<AsyncIterable<AddEntry>> {
    return this.#write(() => ({ builder: new DagBuilder(profileOf(this.#init.params)), cache: undefined }))
  }

  async sample(): Promise<CID[]> {
    return this.cache?.sample(SAMPLE_SIZE) ?? []
  }

  async *build({ target, profile, signal, onEntry }: BuildContext): AsyncGenerator<AddedOutput, void, void> {
    for await (const { content } of this.#write(() => ({ builder: new DagBuilder(profile, target), onEntry })))
      for await (const _ of content) signal.throwIfAborted()
    const root = this.#written?.root
    if (root !== undefined) yield { name: DIRECTORY_NAME, cid: root.cid, size: root.size, bytes: 0, allocations: [] }
  }

  async *changes(): AsyncGenerator<ChangedFile, void, void> {
    for await (const entry of await this.files(this.cache)) {
      const { name, size: bytes = 0 } = entry
      if (entry.type === 'file' && bytes > 0 && (await findObject(entry, this.cache)) === undefined)
        yield { name, bytes }
    }
  }

  async onAdded(root: CID): Promise<void> {
    // The index names its pages by the CIDs that this machine has computed.
    if (this.#written?.root.cid.equals(root) !== true)
      throw new SnapshotError(
        'ERR_FAILED',
        `the peer has pinned ${cidToText(root)}, which is not the uploaded directory. Use another peer.`
      )
    await this.#init.onAdded?.(this.#written.index)
  }

  [Symbol.dispose](): void {
    this.cache?.[Symbol.dispose]()
  }

  async *#write(
    settings: () => Pick<WriterInit, 'builder' | 'cache' | 'onEntry'>
  ): AsyncGenerator<AgeFile, void, void> {
    const init = { ...this.#writer, ...settings() }
    const files = new DirectoryWriter(init).write(await this.files(init.cache))
    for (let next = await files.next(); ; next = await files.next()) {
      if (next.done === true) return void (this.#written = next.value)
      yield { ...next.value, name: `${DIRECTORY_NAME}/${next.value.name}` }
    }
  }
}

/** @returns undefined for a small directory without an alias, which a regular upload sends faster */
async function prepareCache(
  init: EncryptionInit,
  shared: Pick<Index, 'recipients' | 'options'>
): Promise<UploadCache | undefined> {
  const { alias, survey, cluster, sources, previous, warn } = init
  if (alias === undefined && !survey.isLarge) return undefined
  // Without an alias, the cache only resumes an interrupted upload.
  const name = alias?.id ?? JSON.stringify([cluster, sources.map((source) => isStream(source) || resolve(source))])
  const cache = await openCache(init, name, scopeOf(shared))
  let reason = previous.index === undefined ? previous.reason : 'the cache is damaged'
  if (previous.index !== undefined && scopeOf(previous.index) !== scopeOf(shared))
    reason = `the ${previous.index.options === shared.options ? 'recipients' : 'import options'} have changed`
  else if (previous.index !== undefined) {
    await previous.directory.exportTo(cache, new DagBuilder(profileOf(init.params)), (error) => {
      if (isFatal(error)) throw error
      warn(`uploading some files again: ${reasonOf(error)}`)
    })
  }
  if (cache.isEmpty && liveRoots(alias?.described).length > 0) warn(`uploading all files again: ${reason}`)
  return cache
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

/** The entries of all sources below one root, in the order of their rows. Checks every source before anything is read. */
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
        'cannot encrypt a URL in a directory, nor standard input. Add it separately.'
      )
    // Gives "." and ".." their real names.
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
  async function* entries(): AsyncGenerator<LocalEntry, void, void> {
    const sorted = [...sources].sort(([a], [b]) => compareText(a, b)).map(([, source]) => source)
    if (wrap) yield { type: 'directory', name: '' }
    // The first entry of each source is in the wrapping directory.
    for (const count of [1, Infinity])
      for (const source of sorted)
        for (let i = 0, next; i < count && (next = await source.next()).done !== true; i++)
          yield wrap ? { ...next.value, name: `/${next.value.name}` } : next.value
    options.live?.check()
  }
  return entries()
}
