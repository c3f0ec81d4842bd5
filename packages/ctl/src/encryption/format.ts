/** Recognizes encrypted content without loading the age library (docs/decisions/0056-client-side-encryption.md). */

/** First line of an age file (https://age-encryption.org/v1). */
const AGE_VERSION_LINE = 'age-encryption.org/v1\n'

/** Pax comment of the first entry. It distinguishes an encrypted directory from an encrypted TAR file. */
export const DIRECTORY_COMMENT = 'ipfs-cluster-ctl directory'

const TAR_BLOCK_SIZE = 512
const TAR_TYPE_OFFSET = 156
const TAR_TYPE_PAX = 'x'

/** Bytes that identify a format: a TAR header, and pax records with a file name of the maximum length. */
const SIGNATURE_SIZE = 3 * TAR_BLOCK_SIZE

/** A complete stream whose first bytes are known. */
export interface PeekedStream extends AsyncIterable<Uint8Array> {
  /** The first bytes, one per character. */
  readonly head: string
}

/** Reads up to `length` bytes ahead. */
export async function peek(source: AsyncIterable<Uint8Array>, length = SIGNATURE_SIZE): Promise<PeekedStream> {
  const iterator = source[Symbol.asyncIterator]()
  const chunks: Uint8Array[] = []
  for (let size = 0; size < length;) {
    const next = await iterator.next()
    if (next.done === true) break
    chunks.push(next.value)
    size += next.value.length
  }
  return {
    head: Buffer.concat(chunks).toString('latin1', 0, length),
    async *[Symbol.asyncIterator]() {
      yield* chunks.splice(0)
      yield* { [Symbol.asyncIterator]: () => iterator }
    }
  }
}

export function isEncrypted({ head }: PeekedStream): boolean {
  return head.startsWith(AGE_VERSION_LINE)
}

/** True if plaintext is the archive that `add --encrypt` creates from a directory. */
export function isPackedDirectory({ head }: PeekedStream): boolean {
  if (head[TAR_TYPE_OFFSET] !== TAR_TYPE_PAX) return false
  const [records = ''] = head.slice(TAR_BLOCK_SIZE).split('\0', 1)
  return records.includes(` comment=${DIRECTORY_COMMENT}\n`)
}
