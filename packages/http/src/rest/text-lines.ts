/** Line of a request body. */
export interface TextLine {
  /** Line number, from 1. */
  readonly number: number
  /** Text of the line. Undefined if the line is too long. */
  readonly text?: string
}

const LINE_FEED = 0x0a

/**
 * Splits a body into lines, and skips blank lines. Holds one chunk and one line in memory. A line that is too long is
 * returned without its text. If the source fails, the incomplete last line is dropped.
 *
 * @param maxLength - largest line in bytes
 */
export async function* textLines(
  body: AsyncIterable<Uint8Array>,
  maxLength: number
): AsyncGenerator<TextLine, void, undefined> {
  let number = 1
  let parts: Uint8Array[] = []
  let length = 0
  const endLine = (): TextLine | undefined => {
    const isTooLong = length > maxLength
    const text = isTooLong ? '' : Buffer.concat(parts).toString()
    let line: TextLine | undefined
    if (isTooLong) line = { number }
    else if (text.trim() !== '') line = { number, text }
    number++
    parts = []
    length = 0
    return line
  }
  const append = (part: Uint8Array): void => {
    length += part.length
    if (length <= maxLength) parts.push(part)
    else parts = []
  }
  for await (const chunk of body) {
    let start = 0
    for (let end = chunk.indexOf(LINE_FEED); end >= 0; end = chunk.indexOf(LINE_FEED, start)) {
      append(chunk.subarray(start, end))
      const line = endLine()
      if (line !== undefined) yield line
      start = end + 1
    }
    append(chunk.subarray(start))
  }
  const last = endLine()
  if (last !== undefined) yield last
}
