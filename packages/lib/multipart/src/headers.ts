/** A token (RFC 7230). Like Go, allows spaces before the colon. */
const NAME = /^[\w!#$%&'*+.^`|~ -]+$/

/** Control characters other than the tab. */
const BAD_VALUE = /[\0-\x08\x0a-\x1f\x7f]/

/**
 * Parses the headers of a part.
 *
 * @param lines - without line ends; a line that begins with a space continues the previous one
 * @returns the first value of each name, by names in lower case
 * @throws the error of `failure`, with Go's message
 */
export function readHeaders(lines: readonly string[], failure: (message: string) => Error): Map<string, string> {
  const headers = new Map<string, string>()
  for (const line of unfold(lines, failure)) {
    const colon = line.indexOf(':')
    const name = line.slice(0, colon)
    const value = line.slice(colon + 1).trim()
    if (!NAME.test(name) || BAD_VALUE.test(value)) {
      throw failure(`malformed MIME header line: ${JSON.stringify(line)}`)
    }
    const key = name.toLowerCase()
    if (!headers.has(key)) headers.set(key, value)
  }
  return headers
}

function unfold(lines: readonly string[], failure: (message: string) => Error): string[] {
  const unfolded: string[] = []
  for (const line of lines) {
    const text = line.trim()
    const last = unfolded.length - 1
    if (!/^[ \t]/.test(line)) {
      if (!line.includes(':')) throw failure(`malformed MIME header: missing colon: ${JSON.stringify(text)}`)
      unfolded.push(text)
    } else if (last < 0) {
      throw failure(`malformed MIME header initial line: ${JSON.stringify(line)}`)
    } else {
      unfolded[last] += ` ${text}`
    }
  }
  return unfolded
}
