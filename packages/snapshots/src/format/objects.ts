/** The keys and values under which the upload cache has the parts of encrypted directories. */
import { createHash, hash } from 'node:crypto'
import { cidToText } from '@ipfs-cluster/api'
import { readContent } from '@ipfs-cluster/client'
import type { AddContent } from '@ipfs-cluster/client'
import { CachedLink } from '../cache/upload-cache.ts'
import type { Link } from '../cache/upload-cache.ts'
import type { Index, Row } from './pages.ts'

/** The part of a row that describes the bytes of a file. */
export type FileContent = Pick<Row, 'size' | 'content'>

/** The mode of a root that keeps `get` from showing its content to other accounts. */
export const PRIVATE_ROOT = 0o700

/** An entry of a stored version, with the link to its age file. */
export interface StoredRow {
  readonly row: Row
  readonly object?: Link | undefined
}

export const KEYS = {
  /** An age file, by its plaintext. Without the hash, it is the prefix for all of that size. */
  object: ({ size, content }: FileContent): string => `object ${size} ${content?.sha256 ?? ''}`,
  /** A page directory or an index, by its plaintext. */
  text: (text: string): string => `text ${hash('sha256', text)}`,
  /** A page directory whose objects are all cached. */
  page: ({ cid }: Link): string => `page ${cidToText(cid)}`
}

/** See `UploadCacheInit.scope`. An age file can be reused only for the same recipients and import options. */
export function scopeOf({ recipients, options }: Pick<Index, 'recipients' | 'options'>): string {
  return hash('sha256', JSON.stringify([options, recipients.map(({ key }) => key).sort()]))
}

/** The link of an age file, with what its row needs. */
export function objectLink(link: Link, { size, content }: FileContent): CachedLink {
  return CachedLink.of(link, String(size), content?.sha256 ?? '', content?.object ?? '')
}

/** The inverse of {@link objectLink}. */
export function contentOf({ details: [size, sha256 = '', object = ''] }: CachedLink): Required<FileContent> {
  return { size: Number(size), content: { sha256, object } }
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
}
