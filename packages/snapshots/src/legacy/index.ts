/**
 * Reads the encrypted directories of earlier releases (docs/dev/spec/encryption.md#9-older-formats). Nothing writes
 * these formats. This module loads the ciphers.
 */
import { decompress } from '../format/compression.ts'
import { startOf } from '../format/directory-format.ts'
import type { DirectoryFormat } from '../format/directory-format.ts'
import { formatOf, MAX_TEXT } from '../format/pages.ts'
import { FORMAT_1 } from './format-1.ts'
import { FORMAT_3 } from './format-3.ts'

export { editBaseOf } from './continuation.ts'
export { FORMAT_1 }
export { openManifest } from './manifest.ts'
export { WholeFileTree } from './whole-file-tree.ts'

/** The first bytes of a Zstandard frame (RFC 8878, section 3.1.1). */
const FRAME_MAGIC = '\x28\xb5\x2f\xfd'

/** @returns undefined unless a decrypted index has an older format */
export function olderIndexFormat(plaintext: Uint8Array): DirectoryFormat | undefined {
  const start = startOf(plaintext)
  if (start.startsWith(FRAME_MAGIC)) return FORMAT_3
  return formatOf(start) === FORMAT_1.number ? FORMAT_1 : undefined
}

/** @returns undefined unless a decrypted page has an older format @throws SnapshotError if it is not valid */
export function olderPageFormat(plaintext: Uint8Array): DirectoryFormat | undefined {
  const format = olderIndexFormat(plaintext)
  // The pages of later formats are compressed too.
  const isLater = format === FORMAT_3 && formatOf(startOf(decompress(plaintext, MAX_TEXT.page))) > FORMAT_3.number
  return isLater ? undefined : format
}
