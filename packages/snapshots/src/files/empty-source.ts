/**
 * Refuses empty input as a version of an alias. An unmounted volume, a failed build and a failed database dump look like that,
 * and a periodic job would prune all real versions with it.
 */
import { basename } from 'node:path'
import { SnapshotError } from '../errors.ts'
import type { Source } from './interface.ts'
import { entriesOf } from './survey.ts'
import type { Filters } from './walk.ts'

/** @throws SnapshotError if a directory has no file to add, or the only path is a link or a file without bytes */
export function checkNotEmpty(sources: readonly Source[], filters: Filters): void {
  const paths = sources.filter((source) => typeof source === 'string')
  for (const path of paths) {
    let isUnknown = false
    // The upload reports a path that cannot be read.
    const entries = entriesOf([path], filters, (unread) => (isUnknown ||= basename(unread) !== 'lost+found'))
    const found = entries.find(({ stats }) => stats.isFile() || stats.isSymbolicLink())
    // Such as /dev/stdin.
    if (paths.length === 1 && found?.below === '' && found.stats.isSymbolicLink())
      throw emptyError(`${path} is only a symbolic link`, 'Add its target')
    const isEmptyFile = paths.length === 1 && found?.below === '' && found.stats.isFile() && found.stats.size === 0n
    if (isEmptyFile) throw emptyError(`${path} is empty`, 'Check the program that writes it')
    if (found === undefined && !isUnknown)
      throw emptyError(`${path} has no files to add`, 'Check that the volume is mounted')
  }
}

/** Passes on a stream. @throws SnapshotError at its end if it has had no bytes */
export async function* notEmpty(
  name: string,
  content: AsyncIterable<Uint8Array>
): AsyncGenerator<Uint8Array, void, void> {
  let size = 0
  for await (const chunk of content) {
    size += chunk.length
    yield chunk
  }
  if (size === 0) throw emptyError(`${name} is empty`, 'Check the program that writes it')
}

function emptyError(problem: string, advice: string): SnapshotError {
  return new SnapshotError('ERR_EMPTY_SOURCE', `${problem}, so the alias is unchanged`, { advice: `${advice}.` })
}
