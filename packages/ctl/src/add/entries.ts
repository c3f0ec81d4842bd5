import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { readContent } from '@ipfs-cluster/client'
import { notEmpty } from './empty-version.ts'
import { isDirectoryPath, localEntries } from './local.ts'
import type { WalkOptions } from './local.ts'
import { isWebUrl, webEntries } from './web.ts'
import type { LocalEntry } from './interface.ts'

/** The argument for standard input. */
export const STDIN = '-'

export interface EntryOptions extends WalkOptions {
  /** True if the content stays at its URL, so that only URLs are allowed. */
  readonly noCopy: boolean
  /** Required for the argument {@link STDIN}. */
  readonly io?: Pick<Io, 'stdin'>
  /** Fails the upload of a URL or of standard input that has no bytes. @default false */
  readonly needsContent?: boolean
}

/** True for an argument that can be read only once. */
export function isStream(path: string): boolean {
  return path === STDIN || isWebUrl(path)
}

/**
 * Returns the entries of all arguments. Checks every argument before anything is sent.
 *
 * @throws ExitError for an argument that cannot be added
 */
export async function collectEntries(
  paths: readonly string[],
  options: EntryOptions
): Promise<AsyncIterable<LocalEntry>> {
  const sources: AsyncIterable<LocalEntry>[] = []
  for (const path of paths) {
    if (options.noCopy && !isWebUrl(path)) throw new ExitError('error : nocopy option is only valid for URLs')
    sources.push(isStream(path) ? streamEntries(path, options) : await localEntries(path, options))
    if (options.snapshot !== undefined && paths.length === 1 && !isStream(path)) await isDirectoryPath(path)
  }
  return concatenate(sources, options)
}

async function* streamEntries(
  path: string,
  { io, needsContent = false }: EntryOptions
): AsyncGenerator<LocalEntry, void, void> {
  const stdin = (): AsyncIterable<Uint8Array> | Uint8Array[] =>
    (io?.stdin as AsyncIterable<Uint8Array> | undefined) ?? []
  for await (const entry of path === STDIN
    ? [{ type: 'file', name: 'stdin', content: stdin() } as const]
    : webEntries(path)) {
    const content = readContent(entry.content)
    yield {
      ...entry,
      content: needsContent ? notEmpty(path === STDIN ? 'standard input' : 'the URL', content) : content
    }
  }
}

async function* concatenate(
  sources: readonly AsyncIterable<LocalEntry>[],
  { snapshot }: WalkOptions
): AsyncGenerator<LocalEntry, void, void> {
  for (const source of sources) yield* source
  snapshot?.check()
}
