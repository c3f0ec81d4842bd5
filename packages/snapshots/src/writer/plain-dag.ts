/** Builds the DAG of unencrypted files with the importer of the peers. Import this module dynamically. */
import { cidToText, MAX_QUERIED_BLOCKS, nameToBytes } from '@ipfs-cluster/api'
import type { AddedOutput } from '@ipfs-cluster/api'
import { fieldName, readContent } from '@ipfs-cluster/client'
import { metadataOfField, sizeOf, UnixfsSession } from '@ipfs-cluster/dag'
import type { AddEntry as ImportEntry, BlockTarget, ImportProfile } from '@ipfs-cluster/dag'
import { yieldIfDue } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { CachedLink } from '../cache/upload-cache.ts'
import type { UploadCache } from '../cache/upload-cache.ts'
import type { LocalEntry } from '../files/interface.ts'
import { SAMPLE_SIZE } from '../files/survey.ts'
import type { BlockQuery, BuildContext, ChangedFile, IncrementalSource } from './interface.ts'
import { hashed } from './listing.ts'
import type { Listing } from './listing.ts'
import { UnchangedDirectories } from './unchanged-directories.ts'

export interface PlainDagInit {
  /** Reads the content again. Unchanged files come from the cache. */
  entries(): Promise<AsyncIterable<LocalEntry>>
  /** Readers for a sample of files from across the content. */
  readonly sample: readonly (() => Promise<AsyncIterable<LocalEntry>>)[]
  readonly wrap: boolean
  readonly cache?: UploadCache | undefined
  readonly listing?: Listing | undefined
  /** Omits the outputs below unchanged directories. Requires a single source. @default false */
  readonly needsOnlyRoot?: boolean
}

export class PlainDag implements IncrementalSource {
  readonly cache: UploadCache | undefined
  readonly #init: PlainDagInit

  constructor(init: PlainDagInit) {
    this.#init = init
    this.cache = init.cache
  }

  /** Returns a sample of blocks. Stops early at an entry that cannot be read. */
  async sample(profile: ImportProfile): Promise<CID[]> {
    const { sample: files } = this.#init
    if (this.cache?.isEmpty === false) return this.cache.sample(SAMPLE_SIZE)
    const sample: CID[] = []
    try {
      for (const read of files)
        for await (const entry of await read())
          sample.push(...(await firstBlocks(entry, profile, SAMPLE_SIZE / files.length)))
    } catch {
      // The upload reports the error, so it is ignored here.
    }
    return sample
  }

  async *build({ target, profile, signal, onEntry }: BuildContext): AsyncGenerator<AddedOutput, void, undefined> {
    const session = new UnixfsSession({ target, wrap: this.#init.wrap, progress: false, signal, profile })
    const { cache, listing } = this.#init
    listing?.reset()
    const unchanged = this.#init.needsOnlyRoot === true && cache ? new UnchangedDirectories(cache) : undefined
    async function* add(entries: readonly LocalEntry[]): AsyncGenerator<AddedOutput, void, undefined> {
      for (const entry of entries) {
        onEntry(entry.name, entry.cached && { skipped: entry.cached.size })
        const isRead = entry.type === 'file' && entry.cached === undefined
        // The cache needs the hash too, because the next run lists the file without reading it.
        const file = isRead && (listing !== undefined || cache !== undefined) ? hashed(entry) : undefined
        let last: AddedOutput | undefined
        for await (const output of session.add(importEntry(file?.entry ?? entry))) {
          last = output
          yield output
        }
        const sha256 = file?.sha256()
        if (sha256 === undefined || !last?.cid) continue
        const cid = cidToText(last.cid)
        listing?.add(entry, sha256, cid)
        if (entry.origin === undefined) continue
        const stamp = entry.origin.stamp()
        const link = CachedLink.of({ cid: last.cid, size: last.size }, sha256, cid)
        if (stamp !== undefined) cache?.saveFile(entry.origin.path, stamp, link)
        unchanged?.onFile(entry.name, link)
      }
    }
    for await (const entry of await this.#init.entries()) {
      const [sha256, cid] = entry.cached?.details ?? []
      listing?.add(entry, sha256, cid)
      const ready = unchanged?.next(entry) ?? [entry]
      if (ready.length > 0) yield* add(ready)
      else await yieldIfDue()
    }
    yield* add(unchanged?.next() ?? [])
    for await (const output of session.finish()) {
      unchanged?.onDirectory(output)
      yield output
    }
  }

  async *changes(profile: ImportProfile, isStored: BlockQuery): AsyncGenerator<ChangedFile, void, void> {
    const blocks: { cid: CID; file: { name: string; bytes: number }; size: number }[] = []
    const files: { name: string; bytes: number }[] = []
    const query = async (): Promise<void> => {
      const batch = blocks.splice(0)
      const stored = await isStored(batch.map(({ cid }) => cid))
      for (const [i, { file, size }] of batch.entries()) if (stored[i] !== true) file.bytes += size
    }
    for await (const entry of await this.#init.entries()) {
      if (entry.type === 'directory' || entry.cached !== undefined) continue
      const file = { name: entry.name, bytes: 0 }
      const put: BlockTarget['put'] = (block) => {
        blocks.push({ cid: block.cid, file, size: sizeOf(block) })
        return blocks.length < MAX_QUERIED_BLOCKS ? undefined : query()
      }
      await buildAlone(entry, profile, put)
      files.push(file)
      if (files.length < MAX_QUERIED_BLOCKS) continue
      await query()
      yield* files.splice(0).filter(({ bytes }) => bytes > 0)
    }
    await query()
    yield* files.filter(({ bytes }) => bytes > 0)
  }
}

/** The entry as the peer would decode it from a multipart body. */
function importEntry(entry: LocalEntry): ImportEntry {
  const { name: path, cached } = entry
  if (cached !== undefined) return { path, kind: 'dag', link: { cid: cached.cid, size: cached.size } }
  const common = { path, kind: entry.type, ...metadataOfField(fieldName(entry)) }
  if (entry.type === 'directory') return common
  return { ...common, content: readContent(entry.type === 'file' ? entry.content : nameToBytes(entry.target)) }
}

/** Builds a file or link without its directories. */
async function buildAlone(
  entry: LocalEntry,
  profile: ImportProfile,
  put: BlockTarget['put'],
  signal = new AbortController().signal
): Promise<void> {
  const target = { allocations: [], markRoot() {}, put }
  const session = new UnixfsSession({ target, wrap: false, progress: false, signal, profile })
  await Array.fromAsync(session.add({ ...importEntry(entry), path: '' }))
}

async function firstBlocks(entry: LocalEntry, profile: ImportProfile, count: number): Promise<CID[]> {
  const cids: CID[] = []
  const enough = new AbortController()
  const put: BlockTarget['put'] = ({ cid }) => {
    cids.push(cid)
    if (cids.length >= count) enough.abort()
    return undefined
  }
  await buildAlone(entry, profile, put, enough.signal).catch(() => {})
  return cids.slice(0, Math.ceil(count))
}
