/**
 * Incremental uploads (docs/dev/spec/rest.md#incremental-uploads). The client builds the DAG with the importer of the
 * peers, and sends only the blocks that the holders lack. It keeps no state, so the same command resumes an interrupted
 * upload.
 *
 * Import this module dynamically, so that small uploads do not load the importer.
 */
import { addParamsFromQuery, addParamsToQuery, ERRORS, MAX_QUERIED_BLOCKS, parseQuery } from '@ipfs-cluster/api'
import type { AddedOutput, AddParams, MissingBlocks, PeerId } from '@ipfs-cluster/api'
import { ApiError, fieldName, readContent, TransportError } from '@ipfs-cluster/client'
import type { AddEntry, ClusterClient } from '@ipfs-cluster/client'
import { FingerprintSet, importProfile, metadataOfField, UnixfsSession } from '@ipfs-cluster/dag'
import type { AddEntry as ImportEntry, BlockTarget, ImportProfile } from '@ipfs-cluster/dag'
import type { CID } from 'multiformats/cid'
import type { TransferProgress } from '../transfer-line.ts'
import { BlockBatches } from './block-batches.ts'
import type { BlockQuery, IncrementalSource, StoredEntry } from './interface.ts'
import { SAMPLE_SIZE } from './survey.ts'

/**
 * The holders whose blocks each attempt omits. An attempt fails if no single holder ends up with all blocks: they had
 * different parts, or have collected garbage meanwhile. The last attempt sends everything.
 */
const ATTEMPTS = [Infinity, 1, 0]

export class IncrementalUpload {
  readonly #client: ClusterClient
  readonly #source: IncrementalSource
  readonly #params: AddParams
  readonly #profile: ImportProfile
  readonly #plan: MissingBlocks

  private constructor(client: ClusterClient, source: IncrementalSource, params: AddParams, plan: MissingBlocks) {
    this.#client = client
    this.#source = source
    this.#params = params
    this.#profile = profileOf(params)
    this.#plan = plan
  }

  /**
   * Lets the peer select the holders.
   *
   * @returns undefined if the content needs a regular upload, as with a Go peer. That upload reports any other error.
   */
  static async plan(
    client: ClusterClient,
    source: IncrementalSource,
    params: AddParams
  ): Promise<IncrementalUpload | undefined> {
    try {
      const sample = await sampleOf(source, profileOf(params))
      const plan = await client.missingBlocks(sample, params)
      if (plan.holders.length === 0) return undefined
      const sizeHint = Math.ceil(
        (params.sizeHint ?? 0) * (sample.length === 0 ? 1 : plan.missing.length / sample.length)
      )
      return new IncrementalUpload(client, source, { ...params, sizeHint, holders: plan.holders }, plan)
    } catch (error) {
      if (error instanceof TransportError) throw error
      return undefined
    }
  }

  /** Yields the outputs of a regular upload. */
  async *run(onProgress: (progress: TransferProgress) => void): AsyncGenerator<AddedOutput, void, void> {
    const reported = new FingerprintSet()
    for (const count of ATTEMPTS) {
      const outputs = this.#attempt(this.#plan.holders.slice(0, count), onProgress)
      try {
        for await (const output of outputs)
          if (reported.add(Buffer.from(`${String(output.cid)} ${output.name}`))) yield output
        return
      } catch (error) {
        if (count === 0 || !(error instanceof ApiError) || error.status !== ERRORS.ERR_BLOCKS_MISSING.status)
          throw error
      }
    }
  }

  async *#attempt(
    holders: readonly PeerId[],
    onProgress: (progress: TransferProgress) => void
  ): AsyncGenerator<AddedOutput, void, void> {
    const ended = new AbortController()
    const { signal } = ended
    const isStored = blockQuery(this.#client, holders, { alias: this.#params.alias, signal })
    const progress = { name: '', sent: 0, skipped: 0 }
    const onBlock = (kind: 'sent' | 'skipped', bytes: number): void => {
      progress[kind] += bytes
      onProgress({ name: progress.name, bytes: progress.sent, skipped: progress.skipped })
    }
    const entries = await this.#source.entries(isStored)
    const target = new BlockBatches({ allocations: this.#plan.allocations, isStored, onBlock, signal })
    const params = { ...this.#params, format: 'blocks', streamChannels: true } as const
    const upload = Array.fromAsync(this.#client.add(target.parts(), params, { signal }))
    upload.catch((error: unknown) => ended.abort(error))
    const session = new UnixfsSession({ target, wrap: params.wrap, progress: false, signal, profile: this.#profile })
    async function* build(): AsyncGenerator<AddedOutput, void, undefined> {
      for await (const entry of entries) {
        progress.name = entry.name
        if (entry.type === 'stored') onBlock('skipped', entry.size)
        yield* session.add(importEntry(entry))
      }
      yield* session.finish()
    }
    try {
      let root: AddedOutput | undefined
      try {
        for await (const output of build()) {
          if (root !== undefined) yield root
          root = output
        }
        target.end(session.roots)
      } catch (error) {
        target.fail(error)
      }
      const stored = (await upload).at(-1)
      if (root === undefined || stored === undefined || root.cid?.equals(stored.cid) !== true)
        throw new ApiError(500, 'the peer has not confirmed the root of the upload')
      yield { ...stored, name: root.name, size: root.size }
    } finally {
      ended.abort()
    }
  }
}

/** The profile of the peer, which reads the parameters from a query. */
function profileOf(params: AddParams): ImportProfile {
  return importProfile(addParamsFromQuery(parseQuery(addParamsToQuery(params))))
}

/** The entry as the peer would decode it from a multipart body. */
function importEntry(entry: AddEntry | StoredEntry): ImportEntry {
  if (entry.type === 'stored') return { path: entry.name, kind: 'dag', link: { cid: entry.cid, size: entry.size } }
  const common = { path: entry.name, kind: entry.type, ...metadataOfField(fieldName(entry)) }
  if (entry.type === 'directory') return common
  return { ...common, content: readContent(entry.type === 'file' ? entry.content : entry.target) }
}

/** Never rejects: without a reply, the blocks are sent, and the upload reports any lasting error. */
function blockQuery(
  client: ClusterClient,
  initial: readonly PeerId[],
  { alias, signal }: Pick<AddParams, 'alias'> & { signal: AbortSignal }
): BlockQuery {
  let holders = initial
  return async (cids) => {
    const isStored: boolean[] = []
    for (let start = 0; start < cids.length; start += MAX_QUERIED_BLOCKS) {
      const batch = cids.slice(start, start + MAX_QUERIED_BLOCKS)
      const reply =
        holders.length === 0
          ? undefined
          : await client.missingBlocks(batch, { holders, alias }, { signal }).catch(() => undefined)
      // A holder that hangs would delay each batch.
      holders = reply?.holders ?? holders
      const missing = new Set(reply?.missing ?? batch.keys())
      isStored.push(...batch.map((_, i) => !missing.has(i)))
    }
    return isStored
  }
}

/** The CIDs of the first blocks of each entry of the sample. Ends early at an entry that cannot be read. */
async function sampleOf(source: IncrementalSource, profile: ImportProfile): Promise<CID[]> {
  const sample: CID[] = []
  try {
    for await (const entry of source.sample()) {
      const cids =
        entry.type === 'stored' ? [entry.cid] : await firstBlocks(entry, profile, SAMPLE_SIZE / source.sampleSize)
      sample.push(...cids)
    }
  } catch {
    // The upload reports it.
  }
  return sample
}

async function firstBlocks(entry: AddEntry, profile: ImportProfile, count: number): Promise<CID[]> {
  const cids: CID[] = []
  const enough = new AbortController()
  const target: BlockTarget = {
    allocations: [],
    markRoot() {},
    put: ({ cid }) => void (cids.push(cid) >= count && enough.abort())
  }
  const session = new UnixfsSession({ target, wrap: false, progress: false, signal: enough.signal, profile })
  await Array.fromAsync(session.add(importEntry(entry))).catch(() => {})
  return cids.slice(0, Math.ceil(count))
}
