import { createHash, hash, randomBytes } from 'node:crypto'
import { MANIFEST_NAME } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { readContent } from '@ipfs-cluster/client'
import type { AddContent, AddEntry } from '@ipfs-cluster/client'
import type { LocalEntry, StoredEntry } from '../add/interface.ts'
import { encrypt } from './cipher.ts'
import { formatEntry, formatHeader, MAX_MANIFEST_SIZE } from './manifest.ts'
import type { Manifest, ManifestEntry } from './manifest.ts'

/** The mode of a root that keeps `get` from showing its content to other accounts. */
const PRIVATE_ROOT = 0o700

const SECOND_NS = 1_000_000_000n

/** An earlier version with the same recipients. */
export interface Previous {
  readonly manifest: Manifest
  /** Its age files that can be linked again, by name. */
  readonly objects: ReadonlyMap<string, StoredEntry>
}

export interface DirectoryOptions {
  readonly publicKeys: ReadonlySet<string>
  /** Records the mode of the root. Otherwise, it is private. */
  readonly keepsRootMode: boolean
  readonly previous?: Previous | undefined
}

/**
 * Encrypts a tree. Yields the entries of a flat directory, each of which must be read before the next one.
 *
 * @param tree - starts with the root directory. The content of a file must be readable twice.
 * @throws ExitError if the manifest gets too large
 */
export async function* encryptDirectory(
  tree: AsyncIterable<LocalEntry>,
  { publicKeys, keepsRootMode, previous }: DirectoryOptions
): AsyncGenerator<AddEntry | StoredEntry, void, void> {
  const objects = new Objects(publicKeys, previous)
  let text = formatHeader(publicKeys)
  let rootName: string | undefined
  for await (const entry of tree) {
    const { type, name, mode = PRIVATE_ROOT, uid = 0, gid = 0, mtimeNs } = entry
    const isPrivate = rootName === undefined && !keepsRootMode
    rootName ??= name
    text += formatEntry({
      type,
      path: `.${name.slice(rootName.length)}`,
      mode: isPrivate ? PRIVATE_ROOT : mode & 0o7777,
      uid,
      gid,
      mtime: mtimeNs === undefined ? undefined : formatTime(mtimeNs),
      ...(entry.type === 'file' ? yield* objects.add(entry.content, entry.size ?? 0) : { size: 0 }),
      target: entry.type === 'symlink' ? entry.target : undefined
    })
    if (text.length > MAX_MANIFEST_SIZE) throw tooLarge()
  }
  if (Buffer.byteLength(text) > MAX_MANIFEST_SIZE) throw tooLarge()
  const unchanged = hash('sha256', text) === previous?.manifest.sha256 ? previous.objects.get(MANIFEST_NAME) : undefined
  yield unchanged ?? { type: 'file', name: MANIFEST_NAME, content: await encrypt(readContent(text), publicKeys) }
}

type FileContent = Pick<ManifestEntry, 'size' | 'content'>

/** The age files of a directory, one for each distinct plaintext. */
class Objects {
  readonly #publicKeys: ReadonlySet<string>
  /** Names by the SHA-256 of the plaintext. */
  readonly #names = new Map<string, string>()
  /** A file of another size is new, so it is read only once. */
  readonly #sizes = new Set<number>()
  /** Those of the previous version that are not linked yet. */
  readonly #unlinked: Map<string, StoredEntry>

  constructor(publicKeys: ReadonlySet<string>, previous: Previous | undefined) {
    this.#publicKeys = publicKeys
    this.#unlinked = new Map(previous?.objects)
    for (const file of previous?.manifest.entries ?? [])
      if (this.#unlinked.has(file.content?.object ?? '')) this.#keep(file)
  }

  /** Compares the bytes, because a file can change without a new size or time. */
  async *add(content: AddContent, size: number): AsyncGenerator<AddEntry | StoredEntry, FileContent, void> {
    if (size === 0) return { size }
    if (this.#sizes.has(size)) {
      const digest = new Digest()
      for await (const _ of digest.of(content));
      const object = this.#names.get(digest.sha256)
      const stored = this.#unlinked.get(object ?? '')
      if (stored !== undefined && this.#unlinked.delete(stored.name)) yield stored
      if (object !== undefined) return digest.toContent(object)
    }
    const [digest, name] = [new Digest(), randomBytes(16).toString('hex')]
    yield { type: 'file', name, content: await encrypt(digest.of(content), this.#publicKeys) }
    return this.#keep(digest.toContent(name))
  }

  #keep(file: FileContent): FileContent {
    if (file.content !== undefined) this.#names.set(file.content.sha256, file.content.object)
    this.#sizes.add(file.size)
    return file
  }
}

/** The size and the hash of the bytes that were actually read. */
export class Digest {
  size = 0
  sha256 = ''

  async *of(content: AddContent): AsyncGenerator<Uint8Array, void, void> {
    const hasher = createHash('sha256')
    for await (const chunk of readContent(content)) {
      hasher.update(chunk)
      this.size += chunk.length
      yield chunk
    }
    this.sha256 = hasher.digest('hex')
  }

  toContent(object: string): FileContent {
    return { size: this.size, content: this.size === 0 ? undefined : { sha256: this.sha256, object } }
  }
}

/** Before 1970, the fraction would have to count backwards, so it is dropped. */
function formatTime(nanoseconds: bigint): string {
  const fraction = ((nanoseconds % SECOND_NS) + SECOND_NS) % SECOND_NS
  return `${(nanoseconds - fraction) / SECOND_NS}.${String(nanoseconds < 0n ? 0 : fraction).padStart(9, '0')}`
}

function tooLarge(): ExitError {
  return new ExitError('error : the directory has too many entries to encrypt. Add its subdirectories separately.')
}
