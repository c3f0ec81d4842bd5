import { ExitError } from '@ipfs-cluster/cli-kit'
import type { AddEntry } from '@ipfs-cluster/client'
import { isDirectoryPath, localEntries } from './local.ts'
import type { WalkOptions } from './local.ts'
import { isWebUrl, webEntries } from './web.ts'
import type { UploadSource } from './interface.ts'
import type { Survey } from './survey.ts'

export interface EntryOptions extends WalkOptions {
  /** True if the content stays at its URL, so that only URLs are allowed. */
  readonly noCopy: boolean
}

/**
 * Returns the entries of all arguments. Checks every argument before anything is sent.
 *
 * @throws ExitError for an argument that cannot be added
 */
export async function collectEntries(
  paths: readonly string[],
  options: EntryOptions
): Promise<AsyncIterable<AddEntry>> {
  const sources: AsyncIterable<AddEntry>[] = []
  for (const path of paths) {
    if (isWebUrl(path)) sources.push(webEntries(path))
    else if (options.noCopy) throw new ExitError('error : nocopy option is only valid for URLs')
    else sources.push(await localEntries(path, options))
    if (options.snapshot !== undefined && paths.length === 1 && !isWebUrl(path)) await isDirectoryPath(path)
  }
  return concatenate(sources, options)
}

async function* concatenate(
  sources: readonly AsyncIterable<AddEntry>[],
  { snapshot }: WalkOptions
): AsyncGenerator<AddEntry, void, void> {
  for (const source of sources) yield* source
  snapshot?.check()
}

/** The content of the arguments. It is uploaded incrementally unless it is small, or has a URL. */
export function plainSource(paths: readonly string[], options: EntryOptions, survey: Survey): UploadSource {
  const entries = (): Promise<AsyncIterable<AddEntry>> => collectEntries(paths, options)
  async function* sample(): AsyncGenerator<AddEntry, void, void> {
    for (const path of survey.sample) yield* await localEntries(path, { ...options, snapshot: undefined })
  }
  const isIncremental = survey.isLarge && !options.noCopy && !paths.some(isWebUrl)
  return { entries, incremental: isIncremental ? { entries, sample, sampleSize: survey.sample.length } : undefined }
}
