import { Time } from '@ipfs-cluster/api'
import type { FileInfo } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { readContent } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { pMapIterable } from 'p-map'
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
    const tracked = (entry: ManifestEntry): ArchiveEntry => ({
      header: this.#headerOf(entry),
      body: track(this.#read(entry))
    })
    const read = async (entry: ManifestEntry): Promise<ArchiveEntry> => {
      const { header, body } = tracked(entry)
      return { header, body: entry.size > READ_AHEAD.size ? body : readContent(await Array.fromAsync(body)) }
    }
    return {
      root: tracked(root),
      descendants: pMapIterable(this.#descendants(), read, { concurrency: READ_AHEAD.files })
    }
  }

  #descendants(): ManifestEntry[] {
    return this.#entries.filter(({ path }) => path.startsWith(`${this.#entry.path}/`))
  }

  #headerOf({ type, path, mode, size, mtime, target = '' }: ManifestEntry): ArchiveEntry['header'] {
    const name = `.${path.slice(this.#entry.path.length)}`
    return { name, type, mode, size, linkname: target, pax: mtime === undefined ? {} : { mtime } }
  }

  /** The names of the age files are not authenticated, so only the hash ties one to its entry. */
  async *#read({ path, size, content }: ManifestEntry): AsyncGenerator<Uint8Array, void, void> {
    if (content === undefined) return
    const { root, signal } = this.#init
    const digest = new Digest()
    for await (const chunk of digest.of(
      decrypt(this.#client.content(`${root}/${content.object}`, { signal }), this.#keyFile)
    )) {
      if (digest.size > size) break
      yield chunk
    }
    if (digest.sha256 !== content.sha256)
      throw new ExitError(
        `error decrypting: ${JSON.stringify(path)} does not match the manifest. Try an earlier version.`
      )
  }
}

function infoOf({ path, type, size, mode, mtime, target = '' }: ManifestEntry): FileInfo {
  const [seconds = NaN, nanoseconds] = mtime?.split('.').map(Number) ?? []
  const time =
    seconds > Time.ZERO.toMilliseconds() / 1000 && seconds <= MAX_SECONDS ? new Time(seconds, nanoseconds) : Time.ZERO
  return { name: path.slice(path.lastIndexOf('/') + 1), type, size, mode, mtime: time, target }
}
