/** Downloads and verifies the objects of an encrypted directory. */
import { hash } from 'node:crypto'
import type { CID } from 'multiformats/cid'
import pLimit from 'p-limit'
import { pMapIterable } from 'p-map'
import { invalid, isFatal } from '../errors.ts'
import { bytesDecrypter, MAX_HEADER_SIZE } from '../format/cipher.ts'
import { decompress } from '../format/compression.ts'
import type { KeyFile } from '../format/key-file.ts'
import { malformed } from '../format/pages.ts'
import type { Piece } from '../format/pages.ts'
import { isEncrypted, peek } from '../format/signature.ts'
import { garbageCounter } from '../garbage.ts'
import type { Download, Place } from './download.ts'

/** The limits of one request. Its names must fit into the query string, and its pieces wait in memory. */
const BATCH = { pieces: 64, bytes: 4 << 20 }

/** The number of requests that run ahead of the one whose pieces are being read. */
const BATCHES_AHEAD = 5

/** The number of pieces that are decoded at once, and the number that can wait for the reader. */
const PIPELINE = { concurrency: 4, backpressure: 6 }

/**
 * The number of concurrent requests after a failure. The peer searches for a lost block until a timeout, so those waits
 * must overlap.
 */
const SEPARATE_REQUESTS = 16

/** Bytes of plaintext and ciphertext between two garbage collections. Decoding makes several copies of each. */
const COLLECT_INTERVAL = 32 << 20

export interface StoredPiece extends Piece {
  /** The name of the page directory that contains the piece. */
  readonly page: string
  readonly cid: CID
}

/** A piece to download, or the error that prevents locating it. `purpose` is the caller's value for the piece. */
export type Wanted<T> = Located<T> | Failed<T>

/** The verified plaintext of a piece, or why it cannot be read. */
export type Received<T> = { readonly purpose: T; readonly bytes: Buffer } | Failed<T>

interface Located<T> {
  readonly purpose: T
  readonly piece: StoredPiece
}

interface Failed<T> {
  readonly purpose: T
  readonly error: unknown
}

type Downloaded<T> = (Located<T> & { readonly ciphertext: Uint8Array[] }) | Failed<T>

/** A piece whose download has begun. The result is undefined if the piece was no longer needed. */
interface Started<T> {
  readonly purpose: T
  readonly downloaded: Promise<Downloaded<T> | undefined>
}

export interface ReadPiecesOptions<T> {
  readonly signal?: AbortSignal | undefined
  /** If this returns false before the download of a piece, the piece can be skipped. @default all pieces are needed */
  readonly isNeeded?: (purpose: T) => boolean
  /** True if an authentic index vouches for the CIDs of the pieces, so that they need no hashing. @default false */
  readonly isAuthentic?: boolean
}

export class PieceReader {
  readonly #download: Download
  readonly #countGarbage = garbageCounter(COLLECT_INTERVAL)
  readonly #decrypt: ReturnType<typeof bytesDecrypter>
  /** With several keys, the holder of one can authenticate an index that links the pieces of another. */
  readonly #hasOneKey: boolean

  constructor(download: Download, keyFile: KeyFile) {
    this.#download = download
    this.#decrypt = bytesDecrypter(keyFile)
    this.#hasOneKey = keyFile.privateKeys.length === 1
  }

  /** Yields pieces in the wanted order. Requests many at once, and decodes them while the next ones download. */
  async *read<T>(
    wanted: AsyncIterable<Wanted<T>>,
    { signal, isNeeded = () => true, isAuthentic = false }: ReadPiecesOptions<T> = {}
  ): AsyncGenerator<Received<T>, void, void> {
    const done = new AbortController()
    const download = this.#download.until(AbortSignal.any([done.signal, signal ?? done.signal]))
    try {
      yield* pMapIterable(downloadAll(download, wanted, isNeeded), (each) => this.#decode(each, isAuthentic), PIPELINE)
    } finally {
      done.abort()
    }
  }

  /** @throws the reason why the piece cannot be read */
  async readOne(piece: StoredPiece): Promise<Buffer> {
    return bytesOf(await this.#decode(await downloadOne(this.#download, { purpose: undefined, piece })))
  }

  /**
   * Decrypts and verifies a piece. Another writer can name any object in a row, so no byte is used before the hash
   * matches.
   */
  async #decode<T>(downloaded: Downloaded<T>, isAuthentic = false): Promise<Received<T>> {
    if ('error' in downloaded) return downloaded
    const { purpose, piece, ciphertext } = downloaded
    this.#countGarbage(ciphertext.reduce((sum, { length }) => sum + length, piece.size))
    try {
      const bytes = decompress(await this.#decrypt(ciphertext), piece.size, piece.size)
      const isVouched = isAuthentic && this.#hasOneKey
      const isRight = bytes.length === piece.size && (isVouched || hash('sha256', bytes) === piece.sha256)
      if (isRight) return { purpose, bytes }
      return { purpose, error: invalid('a piece does not match the hash in its page') }
    } catch (error) {
      return { purpose, error }
    }
  }
}

/** @throws the reason why a piece cannot be read */
export function bytesOf(received: Received<unknown>): Buffer {
  if ('error' in received) throw received.error
  return received.bytes
}

/** Downloads an entry, unless it is not an age file. @param limit - see {@link readObject} */
export async function readAgeObject(download: Download, place: Place, limit: number): Promise<Buffer | undefined> {
  using stream = download.open({ below: place.steps })
  const node = await stream.node(place.cid)
  const content = node.type === 'file' ? await peek(stream.content(node)) : undefined
  return content !== undefined && isEncrypted(content) ? await readObject(content, limit) : undefined
}

/** Reads an age file into memory. @param limit - the maximum size of its content in bytes */
export async function readObject(ciphertext: AsyncIterable<Uint8Array>, limit: number): Promise<Buffer> {
  return Buffer.concat(await readChunks(ciphertext, limit))
}

async function readChunks(ciphertext: AsyncIterable<Uint8Array>, limit: number): Promise<Uint8Array[]> {
  // Compression, padding and authentication tags together add less than a quarter.
  const maxSize = MAX_HEADER_SIZE + 1.25 * limit
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of ciphertext) {
    size += chunk.length
    if (size > maxSize) throw malformed('an object is too large')
    chunks.push(chunk)
  }
  return chunks
}

/**
 * Requests the pieces of a page together, and keeps several such requests in flight. After the first failure, each
 * further piece gets a request of its own.
 */
async function* downloadAll<T>(
  download: Download,
  wanted: AsyncIterable<Wanted<T>>,
  isNeeded: (purpose: T) => boolean
): AsyncGenerator<Downloaded<T>, void, void> {
  const limit = pLimit(SEPARATE_REQUESTS)
  let hasFailed = false
  const separately = (each: Located<T>): Promise<Downloaded<T> | undefined> =>
    limit(() => (isNeeded(each.purpose) ? downloadOne(download, each) : undefined))

  function start(batch: Located<T>[] | Failed<T>): Started<T>[] {
    if ('error' in batch) return [{ purpose: batch.purpose, downloaded: Promise.resolve(batch) }]
    const together = hasFailed ? undefined : downloadTogether(download, batch)
    async function take(each: Located<T>): Promise<Downloaded<T> | undefined> {
      // A generator queues these calls, so the response is read to its end without waiting for the reader.
      const next = await together?.next()
      if (next?.done !== false) return separately(each)
      hasFailed ||= 'error' in next.value
      return next.value
    }
    const started = batch.map((each) => ({ purpose: each.purpose, downloaded: take(each) }))
    // The reader gets a fatal error when it reaches that piece. The last call lets the generator close its stream.
    void Promise.allSettled([...started.map(({ downloaded }) => downloaded), together?.next()])
    return started
  }

  for await (const batch of pMapIterable(batchesOf(wanted), start, { concurrency: BATCHES_AHEAD })) {
    for (const { purpose, downloaded } of batch) {
      const result = isNeeded(purpose) ? await downloaded : undefined
      if (result !== undefined) yield result
    }
  }
}

/** Groups consecutive pieces of one page. */
async function* batchesOf<T>(wanted: AsyncIterable<Wanted<T>>): AsyncGenerator<Located<T>[] | Failed<T>, void, void> {
  const batch: Located<T>[] = []
  const fits = ({ page, size }: StoredPiece): boolean =>
    page === batch[0]?.piece.page &&
    batch.length < BATCH.pieces &&
    batch.reduce((sum, { piece }) => sum + piece.size, size) <= BATCH.bytes
  for await (const each of wanted) {
    if (batch.length > 0 && ('error' in each || !fits(each.piece))) yield batch.splice(0)
    if ('error' in each) yield each
    else batch.push(each)
  }
  if (batch.length > 0) yield batch
}

/** Yields the pieces of one request, up to and including the first that fails. */
async function* downloadTogether<T>(
  download: Download,
  batch: readonly Located<T>[]
): AsyncGenerator<Downloaded<T>, void, void> {
  const entries = batch.map((each) => ({ ...each, name: each.piece.name }))
  for (const [each, stream] of download.each([batch[0]?.piece.page ?? ''], entries)) {
    const downloaded = await receive(each, stream.file(each.piece.cid))
    yield downloaded
    if ('error' in downloaded) return
  }
}

function downloadOne<T>(download: Download, located: Located<T>): Promise<Downloaded<T>> {
  const { page, name, cid } = located.piece
  return receive(located, download.read({ steps: [page, name], cid }))
}

/** @throws a fatal error, which affects more than this piece */
async function receive<T>({ purpose, piece }: Located<T>, file: AsyncIterable<Uint8Array>): Promise<Downloaded<T>> {
  try {
    return { purpose, piece, ciphertext: await readChunks(file, piece.size) }
  } catch (error) {
    if (isFatal(error)) throw error
    return { purpose, error }
  }
}
