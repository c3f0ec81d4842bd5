import { setTimeout as sleep } from 'node:timers/promises'
import { cidToText, ClusterError, encodeQuery } from '@ipfs-cluster/api'
import { codecName, encodeCarHeader, hashName, lengthOf, partsOf } from '@ipfs-cluster/dag'
import { createBoundary, encodeMultipart } from '@ipfs-cluster/multipart'
import type { PartToEncode } from '@ipfs-cluster/multipart'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { equals } from 'multiformats/bytes'
import type { CID } from 'multiformats/cid'
import { CHUNK_BYTES, encodeCar } from './car.ts'
import { PARALLEL_CALLS } from './defaults.ts'
import { dagStat } from './dag-size.ts'
import { invalidResponse, MAX_EXCERPT, parseResponseCid } from './kubo-error.ts'
import { MAX_DELAY } from './rpc/call-timeout.ts'
import type { CallTimeout } from './rpc/call-timeout.ts'
import type { CallPath } from './rpc/calls.ts'
import type { CarStats } from './car.ts'
import type { Block, Transfer, TransferState } from './interface.ts'
import type { KuboRpc, Upload } from './rpc/kubo-rpc.ts'

/**
 * `pin-roots` delays garbage collection until the import has ended, even if there are no roots. Nodes ignore options
 * that they do not support.
 */
const IMPORT = 'dag/import?pin-roots=true&stats=true&allow-big-block=true&fast-provide-root=false'

/** The HTTP statuses with which a node reports that it lacks or forbids a command. */
const UNSUPPORTED: readonly number[] = [403, 404, 405, 501]

interface ImportObject {
  Root?: { PinErrorMsg?: string } | null
  Stats?: { BlockCount?: number; BlockBytesCount?: number } | null
}

/** The content of a file, in batches of pieces that are sent together. */
type FileContent = PartToEncode<readonly Uint8Array[]>['body']

/**
 * Stores blocks in a node. Uses `dag/import` with a CAR, which the node writes in batches. On nodes without that
 * command, uses a few concurrent `block/put` calls. Memory holds only the data that the node has not read yet: the
 * socket's buffer, or a few blocks.
 */
export class BlockWriter {
  readonly #rpc: KuboRpc
  /** True if the node supports `dag/import`; undefined until the first blocks are stored. */
  #hasImport: boolean | undefined

  constructor(rpc: KuboRpc) {
    this.#rpc = rpc
  }

  /** @returns the roots that the node has pinned */
  async put(blocks: AsyncIterable<Block> | Iterable<Block>, options: AbortOptions): Promise<readonly CID[]> {
    this.#hasImport ??= await this.#probeImport(options)
    try {
      if (this.#hasImport) return await this.#import(blocks, options)
      await this.#putAll(blocks, options)
      return []
    } catch (err) {
      // The node or its access rules may have changed since the probe, so the next call probes again.
      this.#hasImport = undefined
      throw err
    }
  }

  /** See `BlockTransfers.send`. */
  async send(transfer: Transfer, blocks: AsyncIterable<Block>, options: AbortOptions): Promise<number> {
    const path = `cluster/send?${transferQuery(transfer)}` as const
    const timeout = this.#rpc.startTimeout(path, options)
    const sent: CarStats = { blocks: 0, bytes: 0, roots: [] }
    const { contentType, body } = uploadOf([encodeCar(blocks, sent)])
    try {
      const upload = { contentType, body: pauseWhileReading(body, timeout, () => timeout.resume()) }
      for await (const _ of this.#rpc.stream(path, { timeout, upload }));
      return sent.blocks
    } finally {
      timeout.dispose()
    }
  }

  /** See `BlockTransfers.receive`. @param onStored - receives the number of blocks, and their bytes */
  async *receive(
    transfer: Transfer,
    options: AbortOptions,
    onStored: (blocks: number, bytes: number) => void
  ): AsyncGenerator<TransferState, void, undefined> {
    const path = `cluster/receive?${transferQuery(transfer)}&allow-big-block=true` as const
    let node = ''
    for await (const { ID, Stats } of this.#rpc.objects<ImportObject & { ID?: string }>(path, options)) {
      const isHeartbeat = ID === undefined && !Stats
      if (isHeartbeat) continue
      node = ID ?? node
      if (Stats) onStored(Stats.BlockCount ?? 0, Stats.BlockBytesCount ?? 0)
      yield { node, stored: Stats?.BlockCount }
    }
  }

  /**
   * Tests for `dag/import` by sending it without a body. A node that supports the command refuses that with a status
   * outside {@link UNSUPPORTED}.
   */
  async #probeImport(options: AbortOptions): Promise<boolean> {
    return !UNSUPPORTED.includes(await this.#rpc.status(IMPORT, options))
  }

  async #import(blocks: AsyncIterable<Block> | Iterable<Block>, options: AbortOptions): Promise<readonly CID[]> {
    const timeout = this.#rpc.startTimeout(IMPORT, options)
    const sent: CarStats = { blocks: 0, bytes: 0, roots: [] }
    const { contentType, body } = uploadOf(carFiles(blocks, sent))
    const ended = new AbortController()
    const onSent = (): void => {
      if (sent.roots.length === 0) timeout.resume()
      else void this.#outlastWalk(sent.roots, ended.signal).then(() => timeout.resume())
    }
    try {
      const response = this.#rpc.objects<ImportObject>(IMPORT, {
        timeout,
        upload: { contentType, body: pauseWhileReading(body, timeout, onSent) }
      })
      let stored: number | undefined
      for await (const { Root, Stats } of response) {
        if (Root?.PinErrorMsg)
          throw new ClusterError(
            'ERR_IPFS',
            `a stored block cannot be pinned: ${Root.PinErrorMsg.slice(0, MAX_EXCERPT)}`
          )
        stored ??= Stats?.BlockCount
      }
      if (stored !== sent.blocks) throw invalidResponse(IMPORT, `stored ${stored ?? 'no'} blocks of ${sent.blocks}`)
      return sent.roots
    } finally {
      ended.abort()
      timeout.dispose()
    }
  }

  /**
   * Resolves when the node has had enough time to pin the roots. To pin them, the node walks their DAGs and reports no
   * progress. If that takes long, this method waits for a second walk of the same blocks, which reports progress and
   * has a time limit.
   */
  async #outlastWalk(roots: readonly CID[], signal: AbortSignal): Promise<void> {
    const delay = this.#rpc.timeouts.ipfs_request_timeout
    if (delay === 0) return
    try {
      await sleep(Math.min(delay, MAX_DELAY), undefined, { signal, ref: false })
      for (const root of roots) await dagStat(this.#rpc, [root], { signal })
    } catch {
      // The import reports its own error, or times out.
    }
  }

  async #putAll(blocks: AsyncIterable<Block> | Iterable<Block>, options: AbortOptions): Promise<void> {
    const failed = new AbortController()
    const signal = options.signal === undefined ? failed.signal : AbortSignal.any([options.signal, failed.signal])
    const running = new Set<Promise<void>>()
    try {
      for await (const block of blocks) {
        const call = this.#putOne(block, { signal })
          .catch((err: unknown) => failed.abort(err))
          .finally(() => running.delete(call))
        running.add(call)
        if (running.size >= PARALLEL_CALLS) await Promise.race(running)
        if (failed.signal.aborted) break
      }
    } catch (err) {
      failed.abort(err)
    }
    await Promise.all(running)
    failed.signal.throwIfAborted()
  }

  async #putOne(block: Block, options: AbortOptions): Promise<void> {
    const { cid } = block
    const path = putPath(cid)
    let key: string | undefined
    const response = this.#rpc.objects<{ Key?: string }>(path, { ...options, upload: uploadOf([[partsOf(block)]]) })
    for await (const { Key } of response) key ??= Key
    // Version and base of the returned CID may differ. Nodes store blocks by their multihash.
    const stored = parseResponseCid(path, key)
    if (!equals(stored.multihash.bytes, cid.multihash.bytes)) {
      throw invalidResponse(path, `block ${cidToText(cid)} was stored as ${cidToText(stored)}`)
    }
  }
}

/** Yields a CAR of the blocks, then the header of a CAR without blocks that names the roots to pin. */
async function* carFiles(
  blocks: AsyncIterable<Block> | Iterable<Block>,
  sent: CarStats
): AsyncGenerator<FileContent, void, undefined> {
  yield encodeCar(blocks, sent)
  if (sent.roots.length > 0) yield [[encodeCarHeader(sent.roots)]]
}

/** Creates the request body of a command that accepts files. */
export function uploadOf(files: AsyncIterable<FileContent> | Iterable<FileContent>): Upload {
  const boundary = createBoundary()
  return {
    contentType: `multipart/form-data; boundary=${boundary}`,
    body: coalesce(encodeMultipart(toParts(files), boundary))
  }
}

/**
 * Joins the small items of a body, since each item costs a system call on both sides. The first item is sent at once,
 * to start the request.
 */
async function* coalesce(body: Upload['body']): AsyncGenerator<readonly Uint8Array[], void, undefined> {
  const pending: Uint8Array[] = []
  let isFirst = true
  for await (const item of body) {
    pending.push(...(item instanceof Uint8Array ? [item] : item))
    if (isFirst || lengthOf(pending) >= CHUNK_BYTES) yield pending.splice(0)
    isFirst = false
  }
  if (pending.length > 0) yield [Buffer.concat(pending)]
}

async function* toParts(
  files: AsyncIterable<FileContent> | Iterable<FileContent>
): AsyncGenerator<PartToEncode<readonly Uint8Array[]>, void, undefined> {
  const headers = {
    'Content-Disposition': 'form-data; name="file"; filename="file"',
    'Content-Type': 'application/octet-stream'
  }
  for await (const body of files) yield { headers, body }
}

function transferQuery({ node, id }: Transfer): string {
  return `arg=${encodeURIComponent(node)}&arg=${encodeURIComponent(id)}`
}

function putPath(cid: CID): CallPath {
  const query = encodeQuery([
    ['allow-big-block', 'true'],
    ['cid-codec', codecName(cid) ?? 'raw'],
    ['mhlen', String(cid.multihash.size)],
    ['mhtype', hashName(cid) ?? `0x${cid.multihash.code.toString(16)}`],
    ['pin', 'false']
  ])
  return `block/put?${query}`
}

/**
 * Passes on a request body, and pauses the timeout while the next item is being created. If the body fails, the call
 * ends with the body's error instead of a connection error.
 */
async function* pauseWhileReading<T>(
  body: AsyncIterable<T>,
  timeout: CallTimeout,
  onSent: () => void
): AsyncGenerator<T, void, undefined> {
  timeout.pause()
  try {
    for await (const item of body) {
      timeout.resume()
      yield item
      timeout.pause()
    }
  } catch (err) {
    timeout.abort(err)
    throw err
  }
  onSent()
}
