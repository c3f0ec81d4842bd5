import { readHeaders } from './headers.ts'
import { decodeQuotedPrintable } from './quoted-printable.ts'
import { Scanner } from './scanner.ts'
import type { HeaderLimit } from './scanner.ts'

/** One part of a multipart body. */
export interface Part {
  /** First value of each header, by names in lower case; values are decoded as `latin1`. */
  readonly headers: ReadonlyMap<string, string>
  /**
   * Content of the part. All pieces that have arrived are yielded together. The content must be read before the next
   * part is requested; the rest is skipped.
   */
  readonly body: AsyncIterable<readonly Uint8Array[]>
}

export interface ParseOptions {
  /**
   * Creates the error for a malformed body.
   *
   * @param message - the message of Go's `mime/multipart`
   * @default (message) => new SyntaxError(message)
   */
  failure?: (message: string) => Error
  /** @default 16 KiB, with an error of `failure` */
  headerLimit?: HeaderLimit
}

const ENCODING = 'content-transfer-encoding'

/**
 * Parses a multipart body. Throws if the body ends before the closing boundary, so that a truncated file is never taken
 * for a complete one.
 *
 * @param source - closed after the last part, or when the caller stops
 * @throws the error of `failure`
 */
export async function* parseMultipart(
  source: AsyncIterable<Uint8Array | readonly Uint8Array[]>,
  boundary: string,
  {
    failure = (message) => new SyntaxError(message),
    headerLimit = { bytes: 16 * 1024, error: () => failure('multipart: message too large') }
  }: ParseOptions = {}
): AsyncGenerator<Part, void, undefined> {
  const scanner = new Scanner(source[Symbol.asyncIterator](), boundary, failure, headerLimit)
  try {
    while (await scanner.nextPart()) {
      const headers = readHeaders(await scanner.headerLines(), failure)
      const isEncoded = headers.get(ENCODING)?.toLowerCase() === 'quoted-printable'
      if (isEncoded) headers.delete(ENCODING)
      yield { headers, body: isEncoded ? decodeQuotedPrintable(scanner.body(), failure) : scanner.body() }
      await scanner.skipBody()
    }
  } finally {
    await scanner.close()
  }
}
