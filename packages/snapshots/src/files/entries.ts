import { SnapshotError } from '../errors.ts'
import { notEmpty } from './empty-source.ts'
import type { LocalEntry, Source, Stream } from './interface.ts'
import { isDirectoryPath, localEntries } from './walk.ts'
import type { WalkOptions } from './walk.ts'

export interface EntryOptions extends WalkOptions {
  /** True if the content stays at its URL, so that only URLs are allowed. @default false */
  readonly noCopy?: boolean
}

export function isStream(source: Source): source is Stream {
  return typeof source !== 'string'
}

/**
 * Returns the entries of all sources. Checks every source before anything is sent.
 *
 * @throws SnapshotError for a source that cannot be added
 */
export async function collectEntries(
  sources: readonly Source[],
  options: EntryOptions
): Promise<AsyncIterable<LocalEntry>> {
  const lists: AsyncIterable<LocalEntry>[] = []
  for (const source of sources) {
    if (options.noCopy === true && (!isStream(source) || source.url === undefined))
      throw new SnapshotError('ERR_BAD_SOURCE', 'nocopy option is only valid for URLs')
    lists.push(isStream(source) ? streamEntries(source, options) : await localEntries(source, options))
    if (options.live !== undefined && sources.length === 1 && !isStream(source)) await isDirectoryPath(source)
  }
  return concatenate(lists, options)
}

async function* streamEntries(
  { name, content, label = name, url }: Stream,
  { needsContent = false }: EntryOptions
): AsyncGenerator<LocalEntry, void, void> {
  yield { type: 'file', name, content: needsContent ? notEmpty(label, content) : content, ...(url && { source: url }) }
}

async function* concatenate(
  lists: readonly AsyncIterable<LocalEntry>[],
  { live }: WalkOptions
): AsyncGenerator<LocalEntry, void, void> {
  for (const list of lists) yield* list
  live?.check()
}
