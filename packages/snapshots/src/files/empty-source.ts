/**
 * Refuses empty input as a version of an alias. An unmounted volume, a failed build and a failed database dump all
 * produce empty input, and a periodic job would then prune all real versions.
 */
import { basename } from 'node:path'
import { SnapshotError } from '../errors.ts'
import type { Source } from './interface.ts'
import { entriesOf } from './survey.ts'
import type { Filters } from './walk.ts'

/** @throws SnapshotError if a directory contains no file to add, or the only path is a link or an empty file */
export function checkNotEmpty(sources: readonly Source[], filters: Filters): void {
  const paths = sources.filter((source) => typeof source === 'string')
  for (const path of paths) {
    let isUnknown = false
    // The upload reports a path that cannot be read.
    const onError = (unread: string): void => {
      if (basename(unread) !== 'lost+found') isUnknown = true
    }
    const entries = entriesOf([path], filters, onError)
    const found = entries.find(({ stats }) => stats.isFile() || stats.isSymbolicLink())
    // A source that is only a symbolic link, such as /dev/stdin, would upload no content, so it is refused.
    if (paths.length === 1 && found?.below === '' && found.stats.isSymbolicLink())
      throw emptyError(`${path} is only a symbolic link`, 'Add its target')
    const isEmptyFile = paths.length === 1 && found?.below === '' && found.stats.isFile() && found.stats.size === 0n
    if (isEmptyFile) throw emptyError(`${path} is empty`, 'Check the program that writes it')
    if (found === undefined && !isUnknown)
      throw emptyError(`${path} has no files to add`, 'Check that the volume is mounted')
  }
}

/** Passes a stream through. @throws SnapshotError at the end of the stream if it was empty */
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
