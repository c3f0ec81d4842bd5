/**
 * Verified downloads (docs/dev/spec/rest.md#verified-downloads). Blocks arrive in a fixed order, so the reader checks
 * each one against the CID that it expects next, and buffers none.
 */
import { cidToText, ClusterError, MAX_CAR_ENTRIES, nameToBytes } from '@ipfs-cluster/api'
import type { CarSelection } from '@ipfs-cluster/api'
import { ApiError } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { assertDigestLimit, blockKey, IDENTITY, parseCar, verifyBlock } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'
import { KuboError, listDirectory, NoLinkError, parseNode, resolve } from '@ipfs-cluster/dag/read'
import type { BlockLink, BlockReader, UnixfsNode } from '@ipfs-cluster/dag/read'
import { inBatches } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pMapIterable } from 'p-map'
import { invalid } from '../errors.ts'

/** The maximum bytes of names in one request. Once encoded, they fit into a peer's default limit for all headers. */
const MAX_NAME_BYTES = 2400

/** The number of entries that one request describes, and the number of such requests in flight. */
const LISTINGS = { entries: 128, ahead: 6 }

/** The maximum number of nodes above the current block of a file. */
const MAX_FILE_DEPTH = 100_000

export type FileNode = UnixfsNode & { type: 'file' }

/** An entry of a directory. For its name, see `nameFromBytes`. */
export type Entry = Omit<BlockLink, 'exactName'>

/** A node below the root of a download. */
export interface Place {
  readonly steps: readonly string[]
  readonly cid: CID
}

/**
 * Downloads the blocks below one root. Methods throw the errors of the client, and SnapshotError for invalid content.
 */
export class Download {
  readonly root: CID
  readonly #client: ClusterClient
  /** The signals are combined only for a request, because that is costly. */
  readonly #signals: readonly AbortSignal[]
  /** Counts the chunks and the failures of all responses, including those of {@link until}. */
  #progress = { count: 0 }

  constructor(client: ClusterClient, root: CID, ...signals: (AbortSignal | undefined)[]) {
    this.root = root
    this.#client = client
    this.#signals = signals.filter((signal) => signal !== undefined)
  }

  /** Returns a download of the same root that `signal` aborts as well. */
  until(signal: AbortSignal): Download {
    const download = new Download(this.#client, this.root, ...this.#signals, signal)
    download.#progress = this.#progress
    return download
  }

  open(selection: Partial<CarSelection>): BlockStream {
    return new BlockStream((signal) => this.#request(selection, signal), this.#signals)
  }

  /**
   * A peer runs only some requests of a user at once, and refuses those that have waited for a minute. A request is
   * repeated if it has waited behind others of this download that advance.
   */
  async *#request(selection: Partial<CarSelection>, signal: AbortSignal): AsyncGenerator<Uint8Array, void, void> {
    const progress = this.#progress
    for (let hasBegun = false; ;) {
      const before = progress.count
      try {
        for await (const chunk of this.#client.contentBlocks(cidToText(this.root), selection, { signal })) {
          hasBegun = true
          progress.count++
          yield chunk
        }
        return
      } catch (error) {
        const isRefused = error instanceof ApiError && error.code === 'ERR_RATE_LIMIT'
        if (!isRefused) progress.count++
        if (!isRefused || hasBegun || progress.count === before) throw error
      }
    }
  }

  /** @throws ApiError with the status 404 if the blocks prove that the path does not exist */
  async resolve(steps: readonly string[]): Promise<Place> {
    if (steps.length === 0) return { steps, cid: this.root }
    using stream = this.open({ scope: 'path', below: steps })
    return await this.#resolveIn(stream, steps)
  }

  /** Like {@link resolve}. @returns undefined if the blocks prove that the path does not exist */
  async find(steps: readonly string[]): Promise<Place | undefined> {
    return this.resolve(steps).catch(ignoreMissing)
  }

  /**
   * Finds the first of several entries of the root. That takes one request, unless the root is sharded.
   *
   * @returns undefined if the blocks prove that none exists
   */
  async findEntry([first = '', ...others]: readonly string[]): Promise<Place | undefined> {
    using stream = this.open({ scope: 'path', below: [first] })
    const root = await stream.get(this.root)
    const blocks: BlockReader = { get: async (cid) => (cid.equals(this.root) ? root : stream.get(cid)) }
    const found = await this.#resolveIn(blocks, [first]).catch(ignoreMissing)
    if (found !== undefined || others.length === 0) return found
    const node = parseNode(this.root, root)
    if (node.type === 'directory' && node.fanout !== undefined) return await this.findEntry(others)
    const places = await Promise.all(others.map((name) => this.#resolveIn(blocks, [name]).catch(ignoreMissing)))
    return places.find(Boolean)
  }

  async #resolveIn(blocks: BlockReader, steps: readonly string[]): Promise<Place> {
    const path = { namespace: 'ipfs' as const, root: this.root, segments: [...steps] }
    const { cid, remainder } = await resolve(blocks, path).catch(explain)
    if (remainder.length > 0) throw invalid(`${remainder.join('/')} is a value in ${cidToText(cid)}, not a file`)
    return { steps, cid }
  }

  /** Downloads and parses the first block of an entry. */
  async node({ steps, cid }: Place): Promise<UnixfsNode> {
    using stream = this.open({ scope: 'listing', below: steps })
    return await stream.node(cid)
  }

  /** @param onMissing - see `ListOptions` */
  async list(
    { steps, cid }: Place,
    onMissing?: (error: unknown) => void
  ): Promise<{ node: UnixfsNode; entries: Entry[] }> {
    using stream = this.open({ scope: 'listing', below: steps })
    const node = await stream.node(cid)
    return { node, entries: await Array.fromAsync(stream.entries(node, onMissing)) }
  }

  async *read({ steps, cid }: Place): AsyncGenerator<Uint8Array, void, void> {
    using stream = this.open({ below: steps })
    yield* stream.file(cid)
  }

  /**
   * Yields entries of one directory, each with a stream that delivers the entry's blocks next. Close the stream unless
   * you read all of those blocks. The remaining entries then get a new stream.
   */
  *each<T extends { name: string }>(
    below: readonly string[],
    entries: readonly T[],
    scope: CarSelection['scope'] = 'all'
  ): Generator<[T, BlockStream], void, void> {
    for (let start = 0; start < entries.length;) {
      let bytes = nameToBytes(below.join('/')).length
      const fits = ({ name }: T, i: number): boolean => {
        bytes += nameToBytes(name).length + 1
        return bytes <= MAX_NAME_BYTES || i === 0
      }
      const batch = entries.slice(start, start + MAX_CAR_ENTRIES).filter(fits)
      using stream = this.open({ scope, below, entries: batch.map(({ name }) => name) })
      for (const entry of batch) {
        start++
        yield [entry, stream]
        if (stream.isClosed) break
      }
    }
  }

  /** Like {@link each} with the scope `listing`, but with several requests in flight. Yields the results in order. */
  async *mapListings<R>(
    below: readonly string[],
    entries: Iterable<Entry> | AsyncIterable<Entry>,
    read: (entry: Entry, stream: BlockStream) => Promise<R>
  ): AsyncGenerator<R, void, void> {
    const readAll = async (batch: readonly Entry[]): Promise<R[]> => {
      const results: R[] = []
      for (const [entry, stream] of this.each(below, batch, 'listing')) results.push(await read(entry, stream))
      return results
    }
    const batches = inBatches(entries, LISTINGS.entries, () => 1)
    for await (const results of pMapIterable(batches, readAll, { concurrency: LISTINGS.ahead })) yield* results
  }
}

/** The blocks of one request. The request is sent when the first block is needed. */
export class BlockStream implements BlockReader, Disposable {
  readonly #closed = new AbortController()
  readonly #blocks: AsyncGenerator<Block, undefined, void>
  #next: Promise<IteratorResult<Block, undefined>> | undefined

  constructor(request: (signal: AbortSignal) => AsyncIterable<Uint8Array>, signals: readonly AbortSignal[]) {
    const end = AbortSignal.any([...signals, this.#closed.signal])
    this.#blocks = (async function* (): AsyncGenerator<Block, undefined, void> {
      yield* (await parseCar(request(end))).blocks
      return undefined
    })()
  }

  get isClosed(): boolean {
    return this.#closed.signal.aborted
  }

  /** Takes the next block, which must have this CID. */
  async get(cid: CID): Promise<Uint8Array> {
    assertDigestLimit(cid)
    if (cid.multihash.code === IDENTITY) return cid.multihash.digest
    this.#next ??= this.#blocks.next()
    const { value: block } = await this.#next.catch(explain)
    if (block === undefined || blockKey(block.cid) !== blockKey(cid))
      throw invalid(`the peer has not sent the block ${cidToText(cid)}`)
    this.#next = undefined
    try {
      verifyBlock({ cid, data: block.data })
    } catch {
      throw invalid(`the bytes that the peer has sent for the block ${cidToText(cid)} do not match its hash`)
    }
    return block.data
  }

  async node(cid: CID): Promise<UnixfsNode> {
    return nodeOf(cid, await this.get(cid))
  }

  /**
   * Yields the entries of a directory, and none for other nodes. With the scope `all`, read each entry before the next.
   */
  async *entries(node: UnixfsNode, onMissing?: (error: unknown) => void): AsyncGenerator<Entry, void, void> {
    if (node.type !== 'directory') return
    try {
      // The blocks of a stream can be taken only in their order.
      const options = { readAhead: 1, ...(onMissing && { onMissing }) }
      for await (const { name, exactName = name, cid, size } of listDirectory(this, node, options))
        yield { name: exactName, cid, size }
    } catch (error) {
      explain(error)
    }
  }

  async *file(cid: CID): AsyncGenerator<Uint8Array, void, void> {
    const node = await this.node(cid)
    if (node.type !== 'file') throw invalid(`${cidToText(cid)} is not a file`)
    yield* this.content(node)
  }

  /** Yields the content of a file, given its first block. @param offset - the offset that the request specified */
  async *content(root: FileNode, offset = 0): AsyncGenerator<Uint8Array, void, void> {
    const stack: { links: Iterator<BlockLink>; sizes: number[] }[] = []
    let position = 0
    for (let file: FileNode | undefined = root; file !== undefined;) {
      const { data, links, partSizes }: FileNode = file
      if (data.length > 0 && position + data.length > offset) yield data.subarray(Math.max(0, offset - position))
      position += data.length
      if (partSizes.length > 0) stack.push({ links: links[Symbol.iterator](), sizes: partSizes.toReversed() })
      if (stack.length > MAX_FILE_DEPTH) throw invalid('the file is too deep')
      file = undefined
      for (let top = stack.at(-1); top !== undefined && file === undefined; top = stack.at(-1)) {
        const { cid } = top.links.next().value as BlockLink
        const size = top.sizes.pop() ?? 0
        if (top.sizes.length === 0) stack.pop()
        if (position < offset && position + size <= offset) position += size
        else file = await this.#part(cid, size)
      }
    }
  }

  close(): void {
    this.#closed.abort()
  }

  [Symbol.dispose](): void {
    this.close()
  }

  async #part(cid: CID, size: number): Promise<FileNode> {
    const node = await this.node(cid)
    if (node.type === 'file' && node.size === size) return node
    throw invalid(`malformed file: ${cidToText(cid)} is not a part of ${size} bytes`)
  }
}

/** Parses a block. @throws the error that a peer returns for the same content */
export function nodeOf(cid: CID, bytes: Uint8Array): UnixfsNode {
  try {
    return parseNode(cid, bytes)
  } catch (error) {
    return explain(error)
  }
}

function ignoreMissing(error: unknown): undefined {
  if (!((error as Error).cause instanceof NoLinkError)) throw error
  return undefined
}

/** Converts decoding errors to the errors that a peer returns for the same content. */
function explain(error: unknown): never {
  if (error instanceof NoLinkError) throw new ApiError(404, error.message, { code: 'ERR_NO_FILE', cause: error })
  if (error instanceof KuboError) throw new ApiError(400, error.message)
  if (
    error instanceof ClusterError &&
    (error.code === 'ERR_BAD_CAR' || (error.code === 'ERR_TOO_LARGE' && !(error instanceof ApiError)))
  )
    throw invalid(`the response is incomplete: ${error.message}`)
  throw error
}
