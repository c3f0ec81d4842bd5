/** Longest encoded line in bytes; RFC 2045 allows 76 characters. */
const MAX_LINE = 4096

/** Control characters that are not allowed in encoded text. */
const CONTROL = /[\0-\x08\x0b\x0c\x0e-\x1f\x7f]/

/**
 * Decodes `quoted-printable` content (RFC 2045, 6.7) as leniently as Go does: lines may end in LF, and a `=` is literal
 * unless it ends a line or precedes two hexadecimal digits.
 *
 * @throws the error of `failure`
 */
export async function* decodeQuotedPrintable(
  source: AsyncIterable<readonly Buffer[]>,
  failure: (message: string) => Error
): AsyncGenerator<readonly Buffer[], void, undefined> {
  let rest = ''
  for await (const pieces of source) {
    const lines = (rest + pieces.map((piece) => piece.toString('latin1')).join('')).split('\n')
    rest = lines.pop() ?? ''
    if ([rest, ...lines].some((line) => line.length > MAX_LINE)) throw failure('quotedprintable: a line is too long')
    if (lines.length > 0) yield [Buffer.from(lines.map((line) => decodeLine(line, '\n', failure)).join(''), 'latin1')]
  }
  if (rest !== '') yield [Buffer.from(decodeLine(rest, '', failure), 'latin1')]
}

/** @param end - line end; empty for the last line */
function decodeLine(line: string, end: string, failure: (message: string) => Error): string {
  const [control] = CONTROL.exec(line) ?? []
  if (control !== undefined) {
    const code = control.charCodeAt(0).toString(16).padStart(2, '0')
    throw failure(`quotedprintable: invalid unescaped byte 0x${code} in body`)
  }
  const text = trimLineEnd(line)
  const isJoined = text.endsWith('=')
  const decoded = (isJoined ? text.slice(0, -1) : text).replace(/=([\dA-Fa-f]{2})/g, (_all, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16))
  )
  return isJoined ? decoded : decoded + (line.endsWith('\r') && end !== '' ? '\r' : '') + end
}

/** Strips trailing white space, which transports may have added (RFC 2045, 6.7). */
function trimLineEnd(line: string): string {
  let { length } = line
  while (length > 0 && ' \t\r'.includes(line.charAt(length - 1))) length--
  return line.slice(0, length)
}
