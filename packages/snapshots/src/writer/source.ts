import { hash } from 'node:crypto'
import { cidToText, importOptionsToParams } from '@ipfs-cluster/api'
import type { AddParams, Alias } from '@ipfs-cluster/api'
import type { ManifestDraft } from '../cache/manifest.ts'
import type { UploadCache } from '../cache/upload-cache.ts'
import type { CacheFailureListener } from '../cache/warning.ts'
import { collectEntries, isStream } from '../files/entries.ts'
import type { EntryOptions } from '../files/entries.ts'
import type { Source } from '../files/interface.ts'
import type { Survey } from '../files/survey.ts'
import { fileEntry } from '../files/walk.ts'
import type { UploadSource } from './interface.ts'
import { Listing } from './listing.ts'

/** The input of an add, and its destination. */
export interface SourceInit {
  readonly sources: readonly Source[]
  readonly walk: EntryOptions
  readonly params: AddParams
  readonly survey: Survey
  /**
   * Absent without an alias. `id` identifies the cluster and the alias. `described` is absent before its first version.
   */
  readonly alias?: { readonly id: string; readonly described: Alias | undefined } | undefined
  /** Absolute path of a private directory for the caches; undefined to keep none. */
  readonly cacheDirectory: string | undefined
  readonly onCacheFailure?: CacheFailureListener | undefined
  /** Reads every file, even if it is cached. @default false */
  readonly ignoresCache?: boolean
  /** True if the source only has to list its changes. @default false */
  readonly isDryRun?: boolean
  /**
   * Receives the entries of the upload. The sources must be one path, or wrapped paths of one directory.
   *
   * @default none
   */
  readonly manifest?: ManifestDraft | undefined
  /** Allows omitting the outputs of unchanged directories. @default false */
  readonly needsOnlyRoot?: boolean
}

/**
 * Presents the sources as unencrypted content. The upload is incremental unless the content is small or includes a
 * stream.
 */
export async function plainSource(init: SourceInit): Promise<UploadSource> {
  const { sources, walk, params, survey, alias } = init
  const listing = init.manifest && new Listing(init.manifest, params.wrap)
  async function entries(): ReturnType<UploadSource['entries']> {
    const all = await collectEntries(sources, walk)
    return listing?.all(all) ?? all
  }
  if (!(survey.isLarge || init.isDryRun) || walk.noCopy || sources.some(isStream))
    return { entries, [Symbol.dispose]() {} }
  const { PlainDag } = await import('./plain-dag.ts')
  const cache = alias && (await openCache(init, alias.id, hash('sha256', importQuery(params))))
  const sample = survey.sample.map(
    ({ tree, below }) =>
      async () =>
        fileEntry(tree, below, walk)
  )
  return {
    entries,
    incremental: new PlainDag({
      entries: () => collectEntries(sources, { ...walk, cache }),
      sample,
      wrap: params.wrap,
      needsOnlyRoot: init.needsOnlyRoot === true && sources.length === 1,
      cache,
      listing
    }),
    [Symbol.dispose]: () => cache?.[Symbol.dispose]()
  }
}

/** See `UploadCacheInit`. */
export async function openCache(
  { cacheDirectory, onCacheFailure: onFailure, alias, ignoresCache = false, isDryRun = false }: SourceInit,
  name: string,
  scope: string
): Promise<UploadCache> {
  const { UploadCache } = await import('../cache/upload-cache.ts')
  // Ignoring the cache empties it, so such a dry run uses a temporary cache instead.
  const directory = ignoresCache && isDryRun ? undefined : cacheDirectory
  return new UploadCache({
    directory,
    name,
    scope,
    roots: liveRoots(alias?.described),
    isIgnored: ignoresCache,
    onFailure
  })
}

/** Returns the CIDs of the versions that have not failed, newest first. */
export function liveRoots(alias: Alias | undefined): string[] {
  return (alias?.versions ?? []).filter(({ state }) => state !== 'failed').map(({ cid }) => cidToText(cid))
}

/** The options that decide the DAG of a file, as a query of `POST /add`. */
export function importQuery(params: AddParams): string {
  return new URLSearchParams([
    ['chunker', params.chunker],
    ['cid-version', String(params.cidVersion)],
    ['hash', params.hash],
    ['layout', params.layout || 'balanced'],
    ['raw-leaves', String(params.rawLeaves)],
    ...importOptionsToParams(params)
  ]).toString()
}
