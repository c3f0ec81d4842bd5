import { parseJSON } from '@ipfs-cluster/api'
import type { JsonValue } from '@ipfs-cluster/api'
import { anything } from '../decoders.ts'
import type { Decoder } from '../decoders.ts'
import { TransportError } from '../errors.ts'
import { convertBatch, flatten } from './batches.ts'

/** Longest line in UTF-16 units. The status of one pin in a cluster of 1,000 peers takes about 300 KB. */
const DEFAULT_MAX_LINE = 16 * 1024 * 1024

/**
 * Parses newline-delimited JSON. Buffers one chunk and one incomplete line.
 *
 * @throws TransportError `ERR_BAD_RESPONSE` if a line is not JSON, or too long
 */
export function parseNdjson(
  body: AsyncIterable<Uint8Array>,
  maxLine: number = DEFAULT_MAX_LINE
): AsyncGenerator<JsonValue, void, void> {
  return flatten(decodeNdjson(body, anything, maxLine))
}

/** Like {@link parseNdjson}, but decodes the documents, and yields those of each chunk as a batch. */
export async function* decodeNdjson<T>(
  body: AsyncIterable<Uint8Array>,
  documents: Decoder<T>,
  maxLine: number = DEFAULT_MAX_LINE
): AsyncGenerator<T[], void, void> {
  const decode = (line: string): T => {
    if (line.length > maxLine) throw tooLong(maxLine)
    return documents.fromJSON(parseDocument(line))
  }
  const decoder = new TextDecoder()
  let pending = ''
  for await (const chunk of body) {
    const lines = decoder.decode(chunk, { stream: true }).split('\n')
    lines[0] = pending + lines[0]
    pending = lines.pop() ?? ''
    yield* convertBatch(lines.filter(Boolean), decode)
    if (pending.length > maxLine) throw tooLong(maxLine)
  }
  pending += decoder.decode()
  if (pending.trim() !== '') yield [decode(pending)]
}

function parseDocument(line: string): JsonValue {
  try {
    return parseJSON(line)
  } catch (cause) {
    throw bad(describe(line), cause)
  }
}

/** Explains why a text is not JSON. Uses the messages of the Go release for truncated JSON and for other formats. */
export function describe(text: string): string {
  const start = text.trimStart()
  if (start === '' || start.startsWith('{') || start.startsWith('[')) return 'unexpected end of JSON input'
  return `invalid character ${JSON.stringify(start.slice(0, 1))} looking for beginning of value`
}

function tooLong(maxLine: number): TransportError {
  return bad(`a line is longer than ${maxLine} characters`)
}

function bad(message: string, cause?: unknown): TransportError {
  return new TransportError('ERR_BAD_RESPONSE', message, { cause, answered: true })
}
