import { ClusterError } from '@ipfs-cluster/api'

/** Maximum bytes of a length varint. */
const MAX_HEADER = 5

/**
 * Decodes length-prefixed messages, as used by bitswap and our own protocols. Each message is a view that is valid
 * until the next one is read: copy what you keep.
 *
 * @param maxSize - largest accepted message in bytes; buffers little more than one message
 * @param onBuffered - called after each chunk with the bytes of the incomplete message
 * @throws ClusterError `ERR_BAD_ENCODING` if a message is larger, or the stream ends within one
 */
export async function* readFrames(
  source: AsyncIterable<Uint8Array>,
  maxSize: number,
  onBuffered?: (bytes: number) => void
): AsyncGenerator<Uint8Array, void, undefined> {
  const held = new PartialMessage()
  for await (const chunk of source) {
    let rest = held.size === 0 ? chunk : held.add(chunk)
    for (let next = frameEnd(rest, maxSize); ; next = frameEnd(rest, maxSize)) {
      if (next.end > rest.length) break
      yield rest.subarray(next.start, next.end)
      rest = rest.subarray(next.end)
    }
    held.keep(rest)
    onBuffered?.(held.size)
  }
  if (held.size > 0) throw malformed('the stream ended within a message')
}

/** Contiguous buffer for the start of a message: one that arrives byte by byte must not cost an object for each. */
class PartialMessage {
  #buffer = new Uint8Array(0)
  #size = 0

  get size(): number {
    return this.#size
  }

  /** @returns all buffered bytes, valid until the next call */
  add(chunk: Uint8Array): Uint8Array {
    const size = this.#size + chunk.length
    if (size > this.#buffer.length) {
      const grown = new Uint8Array(2 * size)
      grown.set(this.#buffer.subarray(0, this.#size))
      this.#buffer = grown
    }
    this.#buffer.set(chunk, this.#size)
    this.#size = size
    return this.#buffer.subarray(0, size)
  }

  /** Replaces the buffered bytes, possibly by a part of them. */
  keep(bytes: Uint8Array): void {
    if (bytes.length === this.#size && bytes.buffer === this.#buffer.buffer) return
    const kept = new Uint8Array(bytes)
    this.#buffer = kept
    this.#size = kept.length
  }
}

/** Prefixes a message with its length. */
export function frame(message: Uint8Array): Uint8Array {
  const framed = new Uint8Array(MAX_HEADER + message.length)
  const start = writeLength(framed, message.length)
  framed.set(message, start)
  return framed.subarray(0, start + message.length)
}

/** The length that precedes a message, for long messages that should not be copied. */
export function frameHeader(length: number): Uint8Array {
  const header = new Uint8Array(MAX_HEADER)
  return header.subarray(0, writeLength(header, length))
}

/** @returns the number of bytes written */
function writeLength(target: Uint8Array, length: number): number {
  let end = 0
  let rest = length
  for (; rest >= 0x80; rest = Math.floor(rest / 128)) target[end++] = (rest & 0x7f) | 0x80
  target[end++] = rest
  return end
}

/** Start and end of the first message. The end lies beyond the buffer while the length is incomplete. */
function frameEnd(bytes: Uint8Array, maxSize: number): { start: number; end: number } {
  let length = 0
  for (let start = 0; start < MAX_HEADER; start++) {
    const byte = bytes[start]
    if (byte === undefined) return { start: bytes.length, end: bytes.length + 1 }
    length += (byte & 0x7f) * 128 ** start
    if (length > maxSize) throw malformed(`a message of ${length} bytes or more, where ${maxSize} are taken at most`)
    if (byte < 0x80) return { start: start + 1, end: start + 1 + length }
  }
  throw malformed('a length of more than five bytes')
}

function malformed(reason: string): ClusterError {
  return new ClusterError('ERR_BAD_ENCODING', `malformed stream: ${reason}`)
}
