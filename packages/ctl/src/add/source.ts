import { hash } from 'node:crypto'
import { cidToText, importOptionsToParams } from '@ipfs-cluster/api'
import type { AddParams, Alias } from '@ipfs-cluster/api'
import type { Io } from '@ipfs-cluster/cli-kit'
import type { UploadCache } from '../cache/upload-cache.ts'
import type { LocalAlias } from '../local-alias.ts'
import { collectEntries, isStream } from './entries.ts'
import type { EntryOptions } from './entries.ts'
import type { UploadSource } from './interface.ts'
import { localEntries } from './local.ts'
import type { Survey } from './survey.ts'

/** What an add reads, and where it stores that. */
export interface SourceInit {
  readonly io: Io
  readonly paths: readonly string[]
  readonly walk: EntryOptions
  readonly params: AddParams
  readonly survey: Survey
  /** Absent without an alias. `described` is absent before its first version. */
  readonly alias?: { readonly local: LocalAlias; readonly described: Alias | undefined } | undefined
  readonly ignoresCache: boolean
  readonly isDryRun: boolean
  readonly printsOnlyRoot: boolean
}

/** The unencrypted content of the arguments. It is uploaded incrementally unless it is small, or has a stream. */
export async function plainSource(init: SourceInit): Promise<UploadSource> {
  const { paths, walk, params, survey, alias } = init
  const entries = (): ReturnType<UploadSource['entries']> => collectEntries(paths, walk)
  if (!(survey.isLarge || init.isDryRun) || walk.noCopy || paths.some(isStream))
    return { entries, [Symbol.dispose]() {} }
  const { PlainDag } = await import('./plain-dag.ts')
  const cache = alias && (await openCache(init, alias.local.id, hash('sha256', importQuery(params))))
  const sample = survey.sample.map((path) => () => localEntries(path, { ...walk, snapshot: undefined }))
  return {
    entries,
    incremental: new PlainDag({
      entries: () => collectEntries(paths, { ...walk, cache }),
      sample,
      wrap: params.wrap,
      needsOnlyRoot: init.printsOnlyRoot && paths.length === 1,
      cache
    }),
    [Symbol.dispose]: () => cache?.[Symbol.dispose]()
  }
}

/** See `UploadCacheInit`. */
export async function openCache(
  { io, alias, ignoresCache }: SourceInit,
  name: string,
  scope: string
): Promise<UploadCache> {
  const { UploadCache } = await import('../cache/upload-cache.ts')
  return new UploadCache(io, { name, scope, roots: liveRoots(alias?.described), isIgnored: ignoresCache })
}

/** The CIDs of the versions that have content, newest first. */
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
