import { encodeName, nameToBytes } from '@ipfs-cluster/api'
import { encodeMultipart } from '@ipfs-cluster/multipart'
import type { PartToEncode } from '@ipfs-cluster/multipart'
import { coalesce } from './coalesce.ts'
import { readContent } from './content.ts'
import type { AddContent } from './content.ts'

/** A file, directory or symbolic link to be added. */
export type AddEntry = AddedFile | AddedDirectory | AddedSymlink

interface NamedEntry {
  /**
   * Relative path with slashes: `photos/2026/a.jpg`. Empty for content without a name. For names that are not UTF-8,
   * see `nameFromBytes`.
   */
  readonly name: string
  /** POSIX permissions, such as `0o644`. Stored only with `preserveMode`. */
  readonly mode?: number
  /** Modification time in nanoseconds since the Unix epoch. Stored only with `preserveMtime`. */
  readonly mtimeNs?: bigint
}

export interface AddedFile extends NamedEntry {
  readonly type: 'file'
  readonly content: AddContent
  /** URL from which the peer reads the content later, for `noCopy`. */
  readonly source?: string
}

/** A directory, which has to come before its content. Only empty directories need an entry. */
export interface AddedDirectory extends NamedEntry {
  readonly type: 'directory'
}

export interface AddedSymlink extends NamedEntry {
  readonly type: 'symlink'
  readonly target: string
}

const CONTENT_TYPES: Readonly<Record<AddEntry['type'], string>> = {
  file: 'application/octet-stream',
  directory: 'application/x-directory',
  symlink: 'application/symlink'
}

/**
 * Encodes entries as `multipart/form-data`, with names as the Go release writes them. Opens one file at a time and
 * reads no faster than the consumer.
 */
export function encodeEntries(
  entries: AsyncIterable<AddEntry> | Iterable<AddEntry>,
  boundary: string
): AsyncGenerator<Uint8Array, void, void> {
  return coalesce(encodeMultipart(toParts(entries, readContent), boundary))
}

/** Like {@link encodeEntries}, but yields Blobs as they are, so that a browser reads files only while it sends them. */
export function encodeWithBlobs(
  entries: AsyncIterable<AddEntry> | Iterable<AddEntry>,
  boundary: string
): AsyncGenerator<Uint8Array | Blob, void, void> {
  const read = (content: AddContent): PartToEncode<Uint8Array | Blob>['body'] =>
    content instanceof Blob ? [content] : readContent(content)
  return encodeMultipart(toParts(entries, read), boundary)
}

/** @param read - returns the body of a part with this content */
async function* toParts<T>(
  entries: AsyncIterable<AddEntry> | Iterable<AddEntry>,
  read: (content: AddContent) => PartToEncode<T>['body']
): AsyncGenerator<PartToEncode<T>, void, void> {
  for await (const entry of entries) {
    const headers = {
      'Content-Disposition': `form-data; name="${fieldName(entry)}"; filename="${encodeName(entry.name)}"`,
      'Content-Type': CONTENT_TYPES[entry.type],
      ...(entry.type === 'file' && entry.source !== undefined && { Abspath: encodeURI(entry.source) })
    }
    const body =
      entry.type === 'directory' ? [] : read(entry.type === 'symlink' ? nameToBytes(entry.target) : entry.content)
    yield { headers, body }
  }
}

const SECOND_NS = 1_000_000_000n

/** Encodes metadata like Kubo's clients, with setuid, setgid and sticky at their positions in Go's `fs.FileMode`. */
export function fieldName({ mode, mtimeNs }: Pick<AddEntry, 'mode' | 'mtimeNs'>): string {
  const params: string[] = []
  if (mode !== undefined) {
    params.push(`mode=0${((mode & 0o777) | ((mode & 0o6000) << 12) | ((mode & 0o1000) << 11)).toString(8)}`)
  }
  if (mtimeNs !== undefined) {
    const fraction = ((mtimeNs % SECOND_NS) + SECOND_NS) % SECOND_NS
    params.push(`mtime=${(mtimeNs - fraction) / SECOND_NS}`, `mtime-nsecs=${fraction}`)
  }
  return params.length === 0 ? 'file' : `file?${params.join('&')}`
}
