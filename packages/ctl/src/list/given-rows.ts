import { escapeControls } from '@ipfs-cluster/api'
import type { Io } from '@ipfs-cluster/cli-kit'
import { messageOf } from '@ipfs-cluster/runtime'
import { openInput } from './lines.ts'
import { readList } from './read-list.ts'
import { ignoredWarning } from './row.ts'
import type { ListOptions, Row } from './row.ts'
import { readTarget } from './target.ts'

/** The pins in the arguments of a command, or in the list on standard input for `-`. */
export function givenRows(
  argv: readonly string[],
  io: Io,
  options: Omit<ListOptions, 'onIgnored'> = {}
): AsyncIterable<Row> | readonly Row[] {
  const onIgnored = (columns: readonly string[]): void =>
    void io.stderr.write(`warning: ${escapeControls(ignoredWarning(columns))}\n`)
  if (argv.length === 1 && argv[0] === '-') return readList(openInput('-', io), { ...options, onIgnored })
  return argv.map((text) => {
    try {
      return { target: readTarget(text, options), options: {} }
    } catch (error) {
      return { error: messageOf(error) }
    }
  })
}
