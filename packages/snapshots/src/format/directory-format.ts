import { decompress, unpadIndex } from './compression.ts'
import { ENCRYPTION_FORMAT, MAX_TEXT, parseIndex, parsePage, refuseNewerFormat } from './pages.ts'
import type { Index, Row } from './pages.ts'

/**
 * Decodes the decrypted index and pages of one format into the current types. Each method also returns the stored text,
 * which hashes and MACs cover, and throws SnapshotError if the data is malformed or in another format.
 */
export interface DirectoryFormat {
  readonly number: number
  decodeIndex(plaintext: Uint8Array): { text: string; index: Index }
  decodePage(plaintext: Uint8Array): { text: string; rows: Row[] }
}

/** The format that this version writes. */
export const CURRENT_FORMAT: DirectoryFormat = {
  number: ENCRYPTION_FORMAT,
  decodeIndex(plaintext) {
    const text = unpadIndex(plaintext)
    return { text, index: parseIndex(text, []).index }
  },
  decodePage(plaintext) {
    // The format is checked before decompression, because another format need not be compressed.
    refuseNewerFormat(startOf(plaintext))
    const text = decompress(plaintext, MAX_TEXT.page).toString()
    return { text, rows: parsePage(text) }
  }
}

/** Returns enough of an object to recognize its format, with one character for each byte. */
export function startOf(plaintext: Uint8Array): string {
  return Buffer.from(plaintext.subarray(0, 64)).toString('latin1')
}
