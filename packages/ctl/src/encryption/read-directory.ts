import { basename } from 'node:path'
import { Time } from '@ipfs-cluster/api'
import type { FileInfo } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { readContent } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { pMapIterable } from 'p-map'
import { readArchive } from '../get/archive.ts'
import type { Archive, ArchiveEntry } from '../get/archive.ts'
import { decrypt } from './cipher.ts'
import { requireKeyFile } from './key-file.ts'
import type { KeyFile } from './key-file.ts'
import { readManifest } from './manifest.ts'
import type { ManifestEntry } from './manifest.ts'
import { Digest } from './write-directory.ts'
import { EXIT } from '../exit-status.ts'

/** Files of up to this many bytes are downloaded ahead, several at a time. */
const READ_AHEAD = { size: 1 << 20, files: 8 }

/** Entries from which a whole directory is downloaded as one archive. A request for each file takes longer than the file. */
const MIN_BULK_ENTRIES = 32

/** The last second of the year 9999. */
const MAX_SECONDS = 253_402_300_799

export interface DirectoryInit {
  /** CID of the directory. */
  readonly root: string
  /** Path below it; empty for the root. */
  readonly path: string
  /** Value of `--key-file`. */
  readonly keyFile: string
  readonly signal?: AbortSignal | undefined
}

/** A path in an encrypted directory. */
export class EncryptedPath {
  readonly #client: ClusterClient
  readonly #init: DirectoryInit
  readonly #keyFile: KeyFile
  readonly #entries: readonly ManifestEntry[]
  readonly #entry: ManifestEntry

  private constructor(client: ClusterClient, init: DirectoryInit, keyFile: KeyFile, entries: readonly ManifestEntry[]) {
    const path = ['.', ...init.path.split('/').filter((step) => step !== '' && step !== '.')].join('/')
    const entry = entries.find((each) => each.path === path)
    if (entry === undefined) {
      throw new ExitError(`error : the encrypted directory has no entry ${JSON.stringify(init.path)}`, EXIT.refused, {
        hints: ['List its entries with "ipfs-cluster-ctl ls".']
      })
    }
    this.#client = client
    this.#init = init
    this.#keyFile = keyFile
    this.#entries = entries
    this.#entry = entry
  }

  /** @throws ExitError without a matching key, and if the path does not exist */
  static async open(client: ClusterClient, io: Io, init: DirectoryInit): Promise<EncryptedPath> {
    const keyFile = await requireKeyFile(io, init.keyFile, init.root)
    return new EncryptedPath(
      client,
      init,
      keyFile,
      (await readManifest(client, init.root, keyFile, init.signal)).entries
    )
  }

  /** The entries of a directory, or else the entry itself. */
  list(): FileInfo[] {
    const { type, path } = this.#entry
    const isChild = (each: ManifestEntry): boolean => !each.path.includes('/', path.length + 1)
    return (type === 'directory' ? this.#descendants().filter(isChild) : [this.#entry]).map(infoOf)
  }

  /**
   * The path as an archive. Outside of a private root, it stays private.
   *
   * @param track - is applied to the plaintext of each file
   */
  archive(track: (bytes: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>): Archive {
    const isPrivate = ((this.#entries[0]?.mode ?? 0) & 0o077) === 0
    const root = { ...this.#entry, mode: this.#entry.mode & (isPrivate ? 0o700 : 0o777) }
    const open: Open = (entry, ciphertext) => ({
      header: this.#headerOf(entry),
      body: track(this.#read(entry, ciphertext))
    })
    const all = this.#descendants()
    const isBulk = this.#entry === this.#entries[0] && all.length >= MIN_BULK_ENTRIES
    return { root: open(root), descendants: isBulk ? this.#inOneDownload(all, open) : oneByOne(all, open) }
  }

  /** The age files arrive in the order of their random names, so the directories come first. */
  async *#inOneDownload(entries: readonly ManifestEntry[], open: Open): AsyncGenerator<ArchiveEntry, void, void> {
    const { root, signal } = this.#init
    const byObject = Map.groupBy(entries, ({ content }) => content?.object)
    for (const entry of byObject.get(undefined)?.splice(0) ?? []) yield open(entry)
    const { descendants } = await readArchive(this.#client.contentArchive(root, { signal }))
    for await (const { header, body } of descendants) {
      const entry = byObject.get(basename(header.name))?.shift()
      if (entry !== undefined) yield open(entry, body)
      else for await (const _ of body);
    }
    // Further files with the same content, and any whose age file is missing.
    yield* oneByOne([...byObject.values()].flat(), open)
  }

  #descendants(): ManifestEntry[] {
    return this.#entries.filter(({ path }) => path.startsWith(`${this.#entry.path}/`))
  }

  #headerOf({ type, path, mode, size, mtime, target = '' }: ManifestEntry): ArchiveEntry['header'] {
    const name = `.${path.slice(this.#entry.path.length)}`
    return { name, type, mode, size, linkname: target, pax: mtime === undefined ? {} : { mtime } }
  }

  /** The names of the age files are not authenticated, so only the hash ties one to its entry. */
  async *#read(
    { path, size, content }: ManifestEntry,
    ciphertext?: AsyncIterable<Uint8Array>
  ): AsyncGenerator<Uint8Array, void, void> {
    if (content === undefined) return
    const { root, signal } = this.#init
    const file = ciphertext ?? this.#client.content(`${root}/${content.object}`, { signal })
    const digest = new Digest()
    for await (const chunk of digest.of(decrypt(file, this.#keyFile))) {
      if (digest.size > size) break
      yield chunk
    }
    if (digest.sha256 !== content.sha256)
      throw new ExitError(`error : ${JSON.stringify(path)} does not match the manifest. Try an earlier version.`)
  }
}

/** Without `ciphertext`, the body downloads its age file. */
type Open = (entry: ManifestEntry, ciphertext?: AsyncIterable<Uint8Array>) => ArchiveEntry

function oneByOne(entries: readonly ManifestEntry[], open: Open): AsyncIterable<ArchiveEntry> {
  const read = async (entry: ManifestEntry): Promise<ArchiveEntry> => {
    const { header, body } = open(entry)
    return { header, body: entry.size > READ_AHEAD.size ? body : readContent(await Array.fromAsync(body)) }
  }
  return pMapIterable(entries, read, { concurrency: READ_AHEAD.files })
}

function infoOf({ path, type, size, mode, mtime, target = '' }: ManifestEntry): FileInfo {
  const [seconds = NaN, nanoseconds] = mtime?.split('.').map(Number) ?? []
  const time =
    seconds > Time.ZERO.toMilliseconds() / 1000 && seconds <= MAX_SECONDS ? new Time(seconds, nanoseconds) : Time.ZERO
  return { name: path.slice(path.lastIndexOf('/') + 1), type, size, mode, mtime: time, target }
}
