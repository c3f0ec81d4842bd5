import { basename, resolve } from 'node:path'
import { cidToText, escapeControls } from '@ipfs-cluster/api'
import type { Alias } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { readContent } from '@ipfs-cluster/client'
import type { AddEntry, ClusterClient } from '@ipfs-cluster/client'
import { messageOf } from '@ipfs-cluster/runtime'
import type { IncrementalSource, LocalEntry, StoredEntry, UploadSource } from '../add/interface.ts'
import { isDirectoryPath, localEntries } from '../add/local.ts'
import type { WalkOptions } from '../add/local.ts'
import { SAMPLE_SIZE } from '../add/survey.ts'
import { isWebUrl, readUrl } from '../add/web.ts'
import { findAlias } from '../alias/find.ts'
import { encrypt } from './cipher.ts'
import { hasManifest } from './format.ts'
import { hasKeyFile, readKeyFile } from './key-file.ts'
import { readManifest, recipientsDigest } from './manifest.ts'
import { resolveRecipients } from './recipients.ts'
import type { RecipientOptions } from './recipients.ts'
import { encryptDirectory } from './write-directory.ts'
import type { Previous } from './write-directory.ts'

/** Names that the peer receives instead of the real ones. */
const FILE_NAME = 'encrypted.age'
const DIRECTORY_NAME = 'encrypted'

export interface EncryptionOptions extends WalkOptions, Omit<RecipientOptions, 'described'> {
  /** Wraps the paths in a directory. Required for several paths. */
  readonly wrap: boolean
}

/**
 * The arguments of `add` as one age file, or as an encrypted directory. A directory reuses the age files of the newest version
 * of its alias.
 *
 * @throws ExitError for an argument that cannot be added, and for a key that is missing or not trusted
 */
export async function encryptedSource(
  client: ClusterClient,
  io: Io,
  paths: readonly string[],
  options: EncryptionOptions
): Promise<UploadSource> {
  const [first = ''] = paths
  const isUrl = isWebUrl(first) && !options.wrap
  const readTree = (): Promise<AsyncIterable<LocalEntry>> => treeOf(paths, options)
  if (!isUrl) await readTree()
  const isDirectory = !isUrl && (options.wrap || (await isDirectoryPath(first)))
  const described = await findAlias(client, options.alias)
  const publicKeys = await resolveRecipients(client, io, { ...options, described })
  async function* file(): AsyncGenerator<AddEntry, void, void> {
    const contents = isUrl ? [{ content: readUrl(first) }] : await readTree()
    for await (const { content = '' } of contents)
      yield { type: 'file', name: FILE_NAME, content: await encrypt(readContent(content), publicKeys) }
  }
  if (!isDirectory) return { entries: async () => file() }
  async function* directory(previous?: Previous): AsyncGenerator<AddEntry | StoredEntry, void, void> {
    const keepsRootMode = options.preserveMode === true
    for await (const entry of encryptDirectory(await readTree(), { publicKeys, keepsRootMode, previous }))
      yield { ...entry, name: `${DIRECTORY_NAME}/${entry.name}` }
  }
  const warn = (reason: unknown): undefined =>
    void io.stderr.write(
      `warning: uploading all files again: ${escapeControls(messageOf(reason).replace(/^error ?\w*: /, ''))}\n`
    )
  const previous = await readPrevious(client, io, described, { ...options, publicKeys }).catch(warn)
  async function* complete(): AsyncGenerator<AddEntry, void, void> {
    if (previous !== undefined) warn('the peer does not accept an incremental upload')
    yield* directory() as AsyncIterable<AddEntry>
  }
  return { entries: async () => complete(), incremental: previous && reusing(previous, directory, warn) }
}

/** Links only the age files that the holders have. */
function reusing(
  { manifest, objects }: Previous,
  directory: (previous: Previous) => AsyncIterable<AddEntry | StoredEntry>,
  warn: (reason: string) => void
): IncrementalSource {
  const all = [...objects.values()]
  const sample = all.filter((_, i) => i % Math.ceil(all.length / SAMPLE_SIZE) === 0)
  return {
    sample: () => sample,
    sampleSize: sample.length,
    async entries(query) {
      const isStored = await query(all.map(({ cid }) => cid))
      const stored = all.filter((_, i) => isStored[i])
      if (stored.length === 0) warn('no eligible peer has the previous version')
      return directory({ manifest, objects: new Map(stored.map((entry) => [entry.name, entry])) })
    }
  }
}

/** @returns undefined without an earlier encrypted directory @throws an error with the reason why it cannot be reused */
async function readPrevious(
  client: ClusterClient,
  io: Io,
  alias: Alias | undefined,
  { keyFile, publicKeys }: { keyFile: string; publicKeys: ReadonlySet<string> }
): Promise<Previous | undefined> {
  const version = alias?.versions.find(({ state }) => state !== 'failed')
  const root = version && cidToText(version.cid)
  if (root === undefined || !(await hasManifest(client, root))) return undefined
  if (!hasKeyFile(io, keyFile)) throw new Error('you have no key for the previous version')
  const manifest = await readManifest(client, root, await readKeyFile(io, keyFile))
  if (manifest.recipients !== recipientsDigest(publicKeys)) throw new Error('the recipients have changed')
  const objects = new Map<string, StoredEntry>()
  for await (const entry of client.contentList(root)) {
    if (objects.size > manifest.entries.length) throw new Error('the previous version has more files than its manifest')
    objects.set(entry.name, { type: 'stored', ...entry })
  }
  return { manifest, objects }
}

/** The entries of all arguments below one root. Checks every argument before anything is read. */
async function treeOf(paths: readonly string[], options: EncryptionOptions): Promise<AsyncIterable<LocalEntry>> {
  const sources = new Map<string, AsyncIterable<LocalEntry>>()
  for (const path of paths) {
    if (isWebUrl(path)) throw new ExitError('error : cannot encrypt a URL in a directory. Add it separately.')
    // Gives "." and ".." their real names.
    const absolute = resolve(path)
    const name = basename(absolute)
    if (options.wrap && (name === '' || sources.has(name)))
      throw new ExitError(`error : ${path} has no unique name in the encrypted directory. Add it separately.`)
    sources.set(name, await localEntries(absolute, { ...options, preserveMode: true, preserveMtime: true }))
  }
  async function* entries(): AsyncGenerator<LocalEntry, void, void> {
    if (options.wrap) yield { type: 'directory', name: '' }
    for (const source of sources.values())
      for await (const entry of source) yield options.wrap ? { ...entry, name: `/${entry.name}` } : entry
    options.snapshot?.check()
  }
  return entries()
}
