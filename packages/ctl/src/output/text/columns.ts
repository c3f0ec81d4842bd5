/** Default width of a terminal. */
export const TERMINAL_WIDTH = 80

/** Width in code points, as Go counts it. */
export function textWidth(text: string): number {
  return [...text].length
}

export function padEnd(text: string, width: number): string {
  return text + ' '.repeat(Math.max(0, width - textWidth(text)))
}

export function padStart(text: string, width: number): string {
  return ' '.repeat(Math.max(0, width - textWidth(text))) + text
}

/** Truncates text to a width, with an ellipsis. */
export function truncate(text: string, width: number): string {
  return textWidth(text) <= width ? text : `${[...text].slice(0, width - 1).join('')}…`
}

/**
 * Wraps text to the width of a terminal.
 *
 * @param first - prefix of the first line
 * @param rest - prefix of the other lines
 */
export function wrap(text: string, first = '', rest = first): string {
  const lines: string[] = []
  let line = first
  let words = 0
  for (const word of text.split(' ')) {
    if (words > 0 && textWidth(line) + 1 + textWidth(word) > TERMINAL_WIDTH) {
      lines.push(line)
      line = rest
      words = 0
    }
    line += words++ === 0 ? word : ` ${word}`
  }
  return [...lines, line, ''].join('\n')
}
