/**
 * A part to encode. `T` is the type that its body yields: bytes, or any value that the consumer accepts in their place.
 */
export interface PartToEncode<T = Uint8Array> {
  /** Headers, which are written unchanged and in this order. Values must not contain line ends. */
  readonly headers: Readonly<Record<string, string>>
  readonly body: AsyncIterable<T> | Iterable<T>
}

/** Creates a random boundary, which no content can contain by chance. */
export function createBoundary(): string {
  return crypto.randomUUID().replaceAll('-', '')
}

/**
 * Encodes a multipart body, with the same line ends as Go's `mime/multipart`. Opens one part at a time and reads no
 * faster than the consumer.
 *
 * @throws the errors of `parts` and of their bodies
 */
export async function* encodeMultipart<T = Uint8Array>(
  parts: AsyncIterable<PartToEncode<T>> | Iterable<PartToEncode<T>>,
  boundary: string
): AsyncGenerator<Uint8Array | T, void, void> {
  const encoder = new TextEncoder()
  let delimiter = `--${boundary}\r\n`
  for await (const { headers, body } of parts) {
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`)
    yield encoder.encode(`${delimiter}${lines.join('')}\r\n`)
    yield* body
    delimiter = `\r\n--${boundary}\r\n`
  }
  yield encoder.encode(`\r\n--${boundary}--\r\n`)
}
