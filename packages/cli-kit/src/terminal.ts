import type { TextSink } from './io.ts'

/** Control characters, including the colour sequences of the programs. */
const CONTROL = /\p{Cc}(\[(?:0|1|31|32|33)m)?/gu

/**
 * Replaces control characters other than newlines, tabs and colours. Text from servers and other users could hide lines of
 * a terminal, write to the clipboard or type into the shell.
 */
export function sanitize(text: string): string {
  return text.replace(CONTROL, (match: string, color: string | undefined) => {
    if (match === '\n' || match === '\t' || (color !== undefined && match.startsWith('\u001b'))) return match
    return `\uFFFD${color ?? ''}`
  })
}

/** Sanitizes all text and bytes that are written to a terminal. Pipes and files get every byte. */
export function sanitizeForTerminal(sink: TextSink): TextSink {
  if (sink.isTTY !== true) return sink
  const write = (text: string): unknown => sink.write(sanitize(text))
  const decoder = new TextDecoder()
  return {
    isTTY: true,
    get columns() {
      return sink.columns
    },
    write,
    writeBytes: (bytes) => write(decoder.decode(bytes, { stream: true }).replaceAll('\r\n', '\n')),
    writeControl: (sequence) => sink.write(sequence),
    ...(sink.once && { once: sink.once.bind(sink) })
  }
}

/** Writes a control sequence of the program itself, which is not sanitized. */
export function writeControl(sink: TextSink, sequence: string): void {
  if (sink.writeControl === undefined) sink.write(sequence)
  else sink.writeControl(sequence)
}
