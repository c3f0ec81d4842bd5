import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { explainSystemError, LIMITS } from '@ipfs-cluster/api'
import { fileOrStdin, streamUserText } from '@ipfs-cluster/runtime'

export interface Line {
  /** Counted from 1. */
  readonly number: number
  readonly text: string
}

/** Reads the text of a file, or of standard input for `-`. */
export async function* openInput(path: string, io: Io): AsyncGenerator<string, void, void> {
  try {
    yield* streamUserText(fileOrStdin(path, io))
  } catch (error) {
    throw ExitError.during('', explainSystemError(error, 'open', path))
  }
}

/** Splits the text of {@link openInput} into lines. Skips blank lines and lines that begin with `#`. */
export async function* readLines(source: AsyncIterable<string>): AsyncGenerator<Line, void, void> {
  let pending = ''
  let number = 0
  const lineOf = (text: string): Line => ({ number: ++number, text: text.trim() })
  for await (const chunk of source) {
    const lines = (pending + chunk).split('\n')
    pending = lines.pop() ?? ''
    if (pending.length > LIMITS.listLine) {
      throw new ExitError(
        `error : line ${number + lines.length + 1} is too long: the limit is ${LIMITS.listLine} characters. Put each entry on its own line, as "ipfs pin ls --stream" does`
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

function isItem({ text }: Line): boolean {
  return text !== '' && !text.startsWith('#')
}
