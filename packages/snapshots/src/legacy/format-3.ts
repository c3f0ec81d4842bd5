/** Format 3 has a compressed index without the line `incomplete` (docs/dev/spec/encryption.md#format-3). Pure. */
import { SnapshotError } from '../errors.ts'
import { decompress } from '../format/compression.ts'
import type { DirectoryFormat } from '../format/directory-format.ts'
import { formatOf, malformed, MAX_TEXT, parseIndex, parsePage, refuseNewerFormat } from '../format/pages.ts'

export const FORMAT_3: DirectoryFormat = {
  number: 3,
  decodeIndex(plaintext) {
    const text = textOf(plaintext, MAX_TEXT.index)
    const converted = text.replace(' 3\n', ' 4\n').replace('\nkey\t', '\nincomplete\t0\nkey\t')
    return { text, index: parseIndex(converted, []).index }
  },
  decodePage(plaintext) {
    const text = textOf(plaintext, MAX_TEXT.page)
    return { text, rows: parsePage(text.replace(' 3\n', ' 4\n')) }
  }
}

function textOf(plaintext: Uint8Array, limit: number): string {
  const text = decompress(plaintext, limit).toString()
  refuseNewerFormat(text)
  if (formatOf(text) === 2)
    throw new SnapshotError(
      'ERR_OLDER_FORMAT',
      'the encrypted directory has format 2, which no release has written. Restore it with the build that has written it'
    )
  if (formatOf(text) !== 3) throw malformed('an object has an unknown format')
  return text
}
