import { hash, randomBytes } from 'node:crypto'
import { INDEX_NAME } from '@ipfs-cluster/api'
import type { Link } from '../cache/upload-cache.ts'
import { bytesEncrypter } from '../format/cipher.ts'
import { compress, padIndex } from '../format/compression.ts'
import type { Index, Recipient } from '../format/pages.ts'
import type { DagBuilder } from './dag-builder.ts'

/** Receives the objects and the directories of an encrypted directory. */
export interface ObjectStore {
  /**
   * @param path - relative to the root
   * @param content - valid only during the call
   * @param encryptedSize - for the index of an alias, the result of `encryptSize`
   */
  put(path: string, content: Uint8Array, encryptedSize?: string): Promise<Link>
  directory(entries: ReadonlyMap<string, Link>): Promise<Link>
}

/**
 * Encodes and encrypts each object, and builds its blocks.
 *
 * @param onFile - receives each age file before its blocks are built. It can throw to end the upload.
 */
export function encryptingStore(
  recipients: readonly Recipient[],
  builder: DagBuilder,
  onFile: (path: string, ciphertext: Uint8Array) => void | Promise<void>
): ObjectStore {
  const encrypt = bytesEncrypter(new Set(recipients.map(({ key }) => key)))
  return {
    async put(path, content, encryptedSize) {
      const ciphertext = await encrypt(path === INDEX_NAME ? padIndex(content) : compress(content), encryptedSize)
      await onFile(path, ciphertext)
      return builder.file(ciphertext)
    },
    directory: (entries) => builder.directory(entries)
  }
}

/**
 * See `UploadCacheInit.scope`. An object can be reused only in the same history, for the same keys and import options.
 */
export function scopeOf({ history, recipients, options }: Pick<Index, 'history' | 'recipients' | 'options'>): string {
  return hash('sha256', JSON.stringify([history, options, recipients.map(({ key }) => key).sort()]))
}

/** 16 random bytes in hex, for the name of an object or the ID of a history. */
export function randomId(): string {
  return randomBytes(16).toString('hex')
}
