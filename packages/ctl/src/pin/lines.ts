import { createReadStream } from 'node:fs'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { explainSystemError } from '@ipfs-cluster/api'

/** Longest line in characters. */
const MAX_LINE = 64 * 1024

/** Line of a file, or an argument. */
export interface Line {
  /** Line number, from 1; undefined for an argument. */
  readonly number?: number
  readonly text: string
}

/** Lines from the arguments, or from standard input for `-`. */
export function linesOf(argv: readonly string[], { stdin }: Io): AsyncIterable<Line> | readonly Line[] {
  return argv.length === 1 && argv[0] === '-' ? readLines(stdin) : argv.map((text) => ({ text }))
}

/** Opens a file, or standard input for `-`. */
export function openInput(path: string, { stdin }: Io): AsyncIterable<Uint8Array | string> {
  return path === '-' ? stdin : readFile(path)
}

async function* readFile(path: string): AsyncGenerator<Uint8Array, void, void> {
  try {
    for await (const chunk of createReadStream(path)) yield chunk as Uint8Array
  } catch (error) {
    throw ExitError.during('', explainSystemError(error, 'open', path))
  }
}

/** Splits text into lines. Skips blank lines and lines that begin with `#`. */
export async function* readLines(source: AsyncIterable<Uint8Array | string>): AsyncGenerator<Line, void, void> {
  let pending = ''
  let number = 0
  const lineOf = (text: string): Line => ({ number: ++number, text: text.trim() })
  for await (const chunk of decode(source)) {
    const lines = (pending + chunk).split('\n')
    pending = lines.pop() ?? ''
    if (pending.length > MAX_LINE) {
      throw new ExitError(
        `error : line ${number + lines.length + 1} is too long: the limit is ${MAX_LINE} characters. Put each entry on its own line, as "ipfs pin ls --stream" does`
      )
    }
    for (const text of lines) {
      const line = lineOf(text)
      if (isItem(line)) yield line
    }
  }
  const last = lineOf(pending)
  if (isItem(last)) yield last
}

/** Decodes UTF-8, or UTF-16 with a byte order mark, which Windows PowerShell writes when it redirects output. */
async function* decode(source: AsyncIterable<Uint8Array | string>): AsyncGenerator<string, void, void> {
  let decoder: InstanceType<typeof TextDecoder> | undefined
  for await (const chunk of source) {
    if (typeof chunk === 'string') yield chunk
    else if (chunk.length > 0) {
      decoder ??= new TextDecoder(encodingOf(chunk[0]))
      yield decoder.decode(chunk, { stream: true })
    }
  }
  yield decoder?.decode() ?? ''
}

/** Detects a byte order mark of UTF-16. The first byte of either mark never occurs in UTF-8. */
function encodingOf(firstByte: number | undefined): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if (firstByte === 0xff) return 'utf-16le'
  return firstByte === 0xfe ? 'utf-16be' : 'utf-8'
}

function isItem({ text }: Line): boolean {
  return text !== '' && !text.startsWith('#')
}
