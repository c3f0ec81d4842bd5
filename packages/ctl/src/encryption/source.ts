import { randomBytes } from 'node:crypto'
import { basename, resolve } from 'node:path'
import { cidToText, compareText, INDEX_NAME, parseCid } from '@ipfs-cluster/api'
import type { AddedOutput } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { ApiError, hasCode, readContent } from '@ipfs-cluster/client'
import type { AddEntry, ClusterClient } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { collectEntries, isStream } from '../add/entries.ts'
import { profileOf } from '../add/incremental.ts'
import type { BuildContext, ChangedFile, IncrementalSource, LocalEntry, UploadSource } from '../add/interface.ts'
import { isDirectoryPath, localEntries } from '../add/local.ts'
import type { WalkOptions } from '../add/local.ts'
import { importQuery, liveRoots, openCache } from '../add/source.ts'
import type { SourceInit } from '../add/source.ts'
import { SAMPLE_SIZE } from '../add/survey.ts'
import type { UploadCache } from '../cache/upload-cache.ts'
import { Download } from '../download/download.ts'
import { isFatal, reasonOf } from '../download/failures.ts'
import { NewerFormatError } from '../newer-format.ts'
import { sortableName } from '../system-path.ts'
import { encrypt } from './cipher.ts'
import { DagBuilder } from './dag-builder.ts'
import { hasKeyFile, readKeyFile } from './key-file.ts'
import { scopeOf } from './objects.ts'
import type { Index } from './pages.ts'
import { EncryptedDirectory } from './read-directory.ts'
import { resolveRecipients } from './recipients.ts'
import type { RecipientOptions } from './recipients.ts'
import { DirectoryWriter, findObject } from './write-directory.ts'
import type { AgeFile, WriterInit, WrittenDirectory } from './write-directory.ts'

/** Names that the peer receives instead of the real ones. */
const FILE_NAME = 'encrypted.age'
export const DIRECTORY_NAME = 'encrypted'

/** The newest versions among which one of the user is searched. */
const MAX_SEARCHED = 20

export interface EncryptionInit extends SourceInit, Pick<RecipientOptions, 'to' | 'keyFile' | 'self'> {
  /** Wraps the paths in a directory. Required for several paths. */
  readonly wrap: boolean
  /** Accepts an alias that has returned to an older version. */
  readonly force: boolean
  /** The addresses of the peers. */
  readonly hosts: readonly string[]
  readonly warn: (text: string) => void
}

/** The newest version that a key of the user has written for the alias, or why there is none. */
type Previous = { directory: EncryptedDirectory; index: Index; root: string } | { index?: undefined; reason: string }

/**
 * The arguments of `add` as one age file, or as an encrypted directory that reuses the age files of earlier runs.
 *
 * @throws ExitError for an argument that cannot be added, for a key that is missing or not trusted, for a rollback, and if
 *   the newest version has a newer format
 */
export async function encryptedSource(client: ClusterClient, init: EncryptionInit): Promise<UploadSource> {
  const { io, paths, walk, alias } = init
  const [first = ''] = paths
  const files = (cache?: UploadCache): Promise<AsyncIterable<LocalEntry>> =>
    isStream(first) && !init.wrap ? collectEntries(paths, walk) : treeOf(paths, init.wrap, { ...walk, cache })
  await files()
  const isDirectory = init.wrap || (!isStream(first) && (await isDirectoryPath(first)))
  const previous = await findPrevious(client, init)
  if (previous.index !== undefined) await acceptPrevious(init, previous)
  const record = await alias?.local.read()
  // Without a home directory, no record is saved.
  const known =
    previous.index !== undefined && previous.index.counter > (record?.counter ?? 0) ? previous.index : record
  const recipients = await resolveRecipients(client, io, { ...init, known: known?.recipients ?? [] })
  if (!init.isDryRun) await alias?.local.update(() => ({ isEncrypted: true }))
  if (!isDirectory) {
    const publicKeys = new Set(recipients.map(({ key }) => key))
    async function* file(): AsyncGenerator<AddEntry, void, void> {
      for await (const { content = '' } of await files())
        yield { type: 'file', name: FILE_NAME, content: await encrypt(readContent(content), publicKeys) }
    }
    const onAdded = async (): Promise<void> => alias?.local.update(() => ({ recipients }))
    return { entries: async () => file(), files, onAdded, [Symbol.dispose]() {} }
  }
  const shared = { recipients, options: importQuery(init.params) }
  const cache = await prepareCache(init, previous, shared)
  const key = previous.index?.key ?? cache?.setting('key') ?? randomBytes(32).toString('hex')
  cache?.saveSetting('key', key)
  const header = { ...shared, key, alias: alias?.local.name ?? '', counter: known?.counter ?? 0 }
  const identities = hasKeyFile(io, init.keyFile) ? (await readKeyFile(io, init.keyFile)).privateKeys : []
  return new DirectorySource(init, files, { header, identities, keepsRootMode: walk.preserveMode === true, cache })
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
      throw new ExitError(
        `error : the peer has pinned ${cidToText(root)}, which is not the uploaded directory. Use another peer.`
      )
    await this.#init.alias?.local.onIndex(this.#written.index)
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

export async function findPrevious(
  client: ClusterClient,
  { io, keyFile, alias }: Pick<EncryptionInit, 'io' | 'keyFile' | 'alias'>
): Promise<Previous> {
  if (!hasKeyFile(io, keyFile)) return { reason: 'this machine has neither a cache nor a private key' }
  let reason = 'your key has not written a recent version of the alias'
  for (const [position, root] of liveRoots(alias?.described).slice(0, MAX_SEARCHED).entries()) {
    try {
      const download = new Download(client, parseCid(root))
      const place = await download.find([INDEX_NAME])
      const directory = place && (await EncryptedDirectory.open(download, place, { io, keyFile }))
      const index = directory?.isAuthentic === true ? directory.index : undefined
      if (directory === undefined || index === undefined) continue
      if (index.alias === alias?.local.name) return { directory, index, root }
      reason = `the previous version was written for the alias "${index.alias}"`
    } catch (error) {
      // The upload replaces only the newest version.
      if (error instanceof NewerFormatError && position > 0) continue
      if (hasCode(error, 'ERR_FORBIDDEN'))
        return { reason: 'this machine has no cache, and its token cannot read content' }
      if (isFatal(error)) throw error
      // A version that only has an unavailable block can take long, and so could all others.
      if (error instanceof ApiError) return { reason: `cannot read the previous version: ${reasonOf(error)}` }
    }
  }
  return { reason }
}

/** @throws ExitError if the newest version is older than one that this machine has seen */
async function acceptPrevious(
  { alias, force }: EncryptionInit,
  { index, root }: { index: Index; root: string }
): Promise<void> {
  if (alias === undefined) return
  // A version that has failed is still listed.
  const isNewest = alias.described?.versions[0]?.cid.equals(parseCid(root)) === true
  if (isNewest && !force && index.counter < (await alias.local.read()).counter) throw rollbackError(alias.local.name)
  await alias.local.onIndex(index)
}

/** The error for an alias whose counter is lower than the recorded one. */
export function rollbackError(name: string): ExitError {
  return new ExitError(`error : the alias ${name} has returned to an older version than this machine has seen`, 1, {
    hints: [`Check it with "ipfs-cluster-ctl alias show ${name}". After a rollback or a removal, add --force once.`]
  })
}

/** @returns undefined for a small directory without an alias, which a regular upload sends faster */
async function prepareCache(
  init: EncryptionInit,
  previous: Previous,
  shared: Pick<Index, 'recipients' | 'options'>
): Promise<UploadCache | undefined> {
  const { alias, survey, hosts, paths, warn } = init
  if (alias === undefined && !survey.isLarge) return undefined
  // Without an alias, the cache only resumes an interrupted upload.
  const name = alias?.local.id ?? JSON.stringify([hosts, paths.map((path) => resolve(path))])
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

/** The entries of all arguments below one root, in the order of their rows. Checks every argument before anything is read. */
async function treeOf(
  paths: readonly string[],
  wrap: boolean,
  options: WalkOptions
): Promise<AsyncIterable<LocalEntry>> {
  const sources = new Map<string, AsyncIterator<LocalEntry>>()
  for (const path of paths) {
    if (isStream(path))
      throw new ExitError('error : cannot encrypt a URL in a directory, nor standard input. Add it separately.')
    // Gives "." and ".." their real names.
    const absolute = resolve(path)
    const name = sortableName(basename(absolute))
    if (wrap && (name === '' || sources.has(name)))
      throw new ExitError(`error : ${path} has no unique name in the encrypted directory. Add it separately.`)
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
    options.snapshot?.check()
  }
  return entries()
}
