/**
 * Incremental uploads (docs/dev/spec/rest.md#incremental-uploads). The client builds the DAG with the importer of the
 * peers, and sends only the blocks that the holders lack, so the same command resumes an interrupted upload.
 *
 * Import this module dynamically, so that small uploads do not load the importer.
 */
import { addParamsFromQuery, addParamsToQuery, cidToText, MAX_QUERIED_BLOCKS, parseQuery } from '@ipfs-cluster/api'
import type { AddedOutput, AddParams, MissingBlocks, PeerId } from '@ipfs-cluster/api'
import { ApiError, hasCode, StallError, TransportError } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { FingerprintSet, importProfile } from '@ipfs-cluster/dag'
import type { ImportProfile } from '@ipfs-cluster/dag'
import { messageOf } from '@ipfs-cluster/runtime'
import { BlockBatches } from './block-batches.ts'
import type { BlockQuery, BuildContext, ChangedFile, IncrementalSource, UploadListeners } from './interface.ts'

/**
 * Each attempt omits the blocks that this many holders store. An attempt fails if no single holder ends up with all
 * blocks: the holders stored different parts, lost some blocks, or collected garbage meanwhile.
 */
const ATTEMPTS = [
  { holders: Infinity },
  { holders: 1, warning: 'the cluster lacks blocks that were uploaded before, so the affected files are sent again' },
  { holders: 0, warning: 'uploading all files again: no holder has all blocks' }
]

/** A stream allows only one attempt, so that attempt omits only the blocks that one holder has just confirmed. */
const STREAM_ATTEMPTS: typeof ATTEMPTS = [{ holders: 1 }]

/** Why content needs a regular upload. */
export interface Refusal {
  /** Absent if no upload of that kind is ever incremental. */
  readonly reason?: string | undefined
  /** An error that the regular upload is likely to get too. */
  readonly error?: Error | undefined
}

interface Plan extends MissingBlocks {
  /**
   * The number of holders that each query asks. If none stores any block of the sample, the content is probably new, and
   * each holder would have to look up every block, so only one is asked.
   */
  readonly width: number
}

export class IncrementalUpload {
  readonly #client: ClusterClient
  readonly #source: IncrementalSource
  readonly #params: AddParams
  readonly #profile: ImportProfile
  readonly #plan: Plan

  private constructor(client: ClusterClient, source: IncrementalSource, params: AddParams, plan: Plan) {
    this.#client = client
    this.#source = source
    this.#params = params
    this.#profile = profileOf(params)
    this.#plan = plan
  }

  /** Lets the peer select the holders. A regular upload reports any error besides a lost connection. */
  static async plan(
    client: ClusterClient,
    source: IncrementalSource,
    params: AddParams
  ): Promise<IncrementalUpload | Refusal> {
    const isVersion = params.alias !== undefined
    try {
      const sample = await source.sample(profileOf(params))
      const plan = await client.missingBlocks(sample, params)
      // A policy can ask for erasure coding, except in an upload to an alias.
      if (plan.holders.length === 0)
        return { reason: isVersion ? 'none of the allocated peers can list its blocks' : undefined }
      const missingFraction = sample.length === 0 ? 1 : plan.missing.length / sample.length
      const sizeHint = Math.ceil((params.sizeHint ?? 0) * missingFraction)
      const width = sample.length > 0 && missingFraction === 1 ? 1 : Infinity
      return new IncrementalUpload(client, source, { ...params, sizeHint, holders: plan.holders }, { ...plan, width })
    } catch (error) {
      if (error instanceof TransportError) throw error
      // These codes mean that the peer runs the Go release, or that the token cannot read content. Without an alias,
      // that is not reported.
      const isUnsupported = !isVersion && hasCode(error, 'ERR_FORBIDDEN', 'ERR_NO_ROUTE')
      return isUnsupported ? {} : { reason: messageOf(error), error: error as Error }
    }
  }

  /** Uploads the content, and yields the same outputs as a regular upload. */
  async *run(listeners: UploadListeners): AsyncGenerator<AddedOutput, void, void> {
    const reported = new FingerprintSet()
    const { isStream = false, cache } = this.#source
    for (const { holders, warning } of isStream ? STREAM_ATTEMPTS : ATTEMPTS) {
      if (warning !== undefined) listeners.warn(warning)
      if (warning !== undefined || isStream) cache?.distrust()
      try {
        for await (const output of this.#attempt(this.#plan.holders.slice(0, holders), listeners)) {
          const outputKey = Buffer.concat([output.cid?.bytes ?? Buffer.of(), Buffer.from(output.name)])
          const isNew = reported.add(outputKey)
          if (isNew) yield output
        }
        return
      } catch (error) {
        if (holders === 0 || isStream || !hasCode(error, 'ERR_BLOCKS_MISSING')) throw error
      }
    }
  }

  /** The files that {@link run} would send. */
  async *changes(): AsyncGenerator<ChangedFile, void, void> {
    const isStored = this.#query(this.#plan.holders, {
      onFailure(error) {
        throw error
      }
    })
    await this.#source.cache?.confirm((roots) => isStored(roots, { recursive: true }))
    yield* this.#source.changes?.(this.#profile, isStored) ?? []
  }

  async *#attempt(
    holders: readonly PeerId[],
    { onProgress, warn, signal: stop }: UploadListeners
  ): AsyncGenerator<AddedOutput, void, void> {
    const source = this.#source
    const ended = new AbortController()
    const signal = AbortSignal.any([ended.signal, stop ?? ended.signal])
    let hasFailed = false
    const onFailure = (error: unknown): void => {
      // A stall ends the upload. Otherwise, each further batch would wait for the frozen peer again.
      if (error instanceof StallError) ended.abort(error)
      if (!hasFailed && !signal.aborted) warn(`uploading blocks that the cluster may have: ${messageOf(error)}`)
      hasFailed = true
    }
    const isStored = this.#query(holders, { onFailure, signal })
    await source.cache?.confirm((roots) => isStored(roots, { recursive: true }))
    const progress = { name: '', sent: 0, skipped: 0, compressed: 0 }
    const onBlock = (kind: 'sent' | 'skipped', bytes: number): void => {
      progress[kind] += bytes
      onProgress({
        name: progress.name,
        bytes: progress.sent,
        skipped: progress.skipped,
        compressed: progress.compressed
      })
    }
    const onEntry: BuildContext['onEntry'] = (name, { skipped, compressed = 0 } = {}) => {
      progress.name = name
      progress.compressed += compressed
      if (skipped !== undefined) onBlock('skipped', skipped)
    }
    const { allocations } = this.#plan
    const target = new BlockBatches({
      allocations,
      isStored: source.isUnique ? async () => [] : isStored,
      onBlock,
      signal
    })
    const params = { ...this.#params, format: 'blocks', streamChannels: true } as const
    const upload = Array.fromAsync(this.#client.add(target.parts(), params, { signal }))
    upload.catch((error: unknown) => ended.abort(error))
    try {
      let root: AddedOutput | undefined
      try {
        for await (const output of source.build({ target, profile: this.#profile, signal, onEntry })) {
          if (root !== undefined) yield root
          root = output
        }
        target.end(root?.cid ? [root.cid] : [])
      } catch (error) {
        target.fail(error)
      }
      const stored = (await upload).at(-1)
      if (!root?.cid || stored === undefined || !root.cid.equals(stored.cid))
        throw new ApiError(500, 'the peer has not confirmed the root of the upload')
      source.cache?.commit(params.alias && cidToText(root.cid))
      yield { ...stored, name: root.name, size: root.size }
    } finally {
      ended.abort()
    }
  }

  /**
   * Creates the query for stored blocks. Without a reply, blocks count as missing. The upload reports any lasting
   * error.
   */
  #query(
    initial: readonly PeerId[],
    { onFailure, signal }: { onFailure: (error: unknown) => void; signal?: AbortSignal }
  ): BlockQuery {
    let holders = initial
    const ask = async (cids: Parameters<BlockQuery>[0], recursive?: boolean): Promise<MissingBlocks | undefined> => {
      const { width } = this.#plan
      const asked = holders.slice(0, width)
      const spare = holders.slice(width)
      const reply = await this.#client.missingBlocks(
        cids,
        { holders: asked, alias: this.#params.alias },
        { recursive, signal }
      )
      // Only the holders that responded are queried again, because a holder that hangs would delay each batch.
      holders = [...reply.holders, ...spare]
      if (holders.length === 0) throw new Error('no holder has responded')
      return reply
    }
    return async (cids, { recursive } = { recursive: false }) => {
      const isStored: boolean[] = []
      for (let start = 0; start < cids.length; start += MAX_QUERIED_BLOCKS) {
        const batch = cids.slice(start, start + MAX_QUERIED_BLOCKS)
        const reply =
          holders.length === 0
            ? undefined
            : await ask(batch, recursive || undefined).catch((error: unknown) => {
                // The upload fails here, because treating these blocks as missing would drop cached links that the next
                // run needs.
                if (recursive && error instanceof TransportError) throw error
                onFailure(error)
                return undefined
              })
        const missing = new Set(reply?.missing ?? batch.keys())
        isStored.push(...batch.map((_, i) => !missing.has(i)))
      }
      return isStored
    }
  }
}

/** Returns the import profile that the peer would use, by passing the parameters through a query string. */
export function profileOf(params: AddParams): ImportProfile {
  return importProfile(addParamsFromQuery(parseQuery(addParamsToQuery(params))))
}
