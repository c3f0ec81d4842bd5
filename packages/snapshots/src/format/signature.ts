/** Recognizes encrypted content without loading the age library (docs/dev/spec/encryption.md). */

import { AGE_VERSION_LINE } from '@ipfs-cluster/api'

/** The number of bytes that identify an age file. */
const SIGNATURE_SIZE = AGE_VERSION_LINE.length

/** A complete stream whose first bytes are known. */
export interface PeekedStream extends AsyncIterable<Uint8Array> {
  /** The first bytes, one per character. */
  readonly head: string
}

/** Reads up to `length` bytes ahead. */
export async function peek(source: AsyncIterable<Uint8Array>, length = SIGNATURE_SIZE): Promise<PeekedStream> {
  const iterator = source[Symbol.asyncIterator]()
  const chunks: Uint8Array[] = []
  let size = 0
  while (size < length) {
    const next = await iterator.next()
    if (next.done === true) break
    chunks.push(next.value)
    size += next.value.length
  }
  return {
    head: Buffer.concat(chunks, Math.min(size, length)).toString('latin1'),
    async *[Symbol.asyncIterator]() {
      yield* chunks.splice(0)
      yield* { [Symbol.asyncIterator]: () => iterator }
    }
  }
}

export function isEncrypted({ head }: Pick<PeekedStream, 'head'>): boolean {
  return head.startsWith(AGE_VERSION_LINE)
}

/** Formats nanoseconds since the Unix epoch as seconds with nine decimals. */
export function decimalSeconds(nanoseconds: bigint): string {
  const digits = String(nanoseconds < 0n ? -nanoseconds : nanoseconds).padStart(10, '0')
  return `${nanoseconds < 0n ? '-' : ''}${digits.slice(0, -9)}.${digits.slice(-9)}`
}
