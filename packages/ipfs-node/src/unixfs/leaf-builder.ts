import { UnixFS } from 'ipfs-unixfs'
import type { ImporterOptions } from 'ipfs-unixfs-importer'
import type { Chunker } from 'ipfs-unixfs-importer/chunker'
import { varint } from 'multiformats'
import { CID } from 'multiformats/cid'
import { digest } from '../dag/hashes.ts'
import { DAG_PB, RAW, SHA2_256 } from '../dag/multicodec.ts'

/** Maximum size of the protobuf fields around the data of a leaf, in bytes. */
const MAX_FRAME = 40

/** [UnixFS types](https://specs.ipfs.tech/unixfs/) of leaves. */
const LEAF_TYPES = { raw: 0, file: 2 } as const

export interface LeafSettings {
  /** Size of the data of a leaf, in bytes. */
  chunkSize: number
  cidVersion: 0 | 1
  /** True if leaves are raw blocks instead of UnixFS nodes. */
  rawLeaves: boolean
  /** Type of leaves that are UnixFS nodes. */
  leafType: keyof typeof LEAF_TYPES
}

/** Progress of a write. */
export interface BlockWrite {
  /** Resolves once the next block can be put. */
  admitted: Promise<void>
  /** Resolves once the block is stored, and its buffer can be reused. */
  written: Promise<void>
}

/** Stores a block. Several writes may run concurrently. */
export type PutBlock = (cid: CID, bytes: Uint8Array) => BlockWrite

/**
 * Chunker and leaf builder for `ipfs-unixfs-importer`. The data of a leaf is copied once, into the buffer of its block, and
 * buffers are reused: allocating one for each leaf would cost more than all the rest.
 */
export class LeafBuilder {
  readonly #settings: LeafSettings
  readonly #put: PutBlock
  readonly #frame: Uint8Array
  #free: Uint8Array[] = []

  constructor(settings: LeafSettings, put: PutBlock) {
    this.#settings = settings
    this.#put = put
    this.#frame = settings.rawLeaves ? new Uint8Array(0) : leafHead(settings.leafType, settings.chunkSize)
  }

  /** The option `chunker` of the importer. */
  readonly chunker: Chunker = (source) => this.#chunks(source)

  /** The option `bufferImporter` of the importer. */
  readonly bufferImporter: NonNullable<ImporterOptions['bufferImporter']> = (file) => this.#leaves(file.content)

  async *#chunks(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const { chunkSize } = this.#settings
    let buffer = this.#take()
    let filled = 0
    let isEmpty = true
    for await (let bytes of source) {
      while (bytes.length > 0) {
        const taken = Math.min(bytes.length, chunkSize - filled)
        buffer.set(taken === bytes.length ? bytes : bytes.subarray(0, taken), this.#frame.length + filled)
        bytes = bytes.subarray(taken)
        filled += taken
        if (filled < chunkSize) continue
        yield this.#data(buffer, filled)
        isEmpty = false
        buffer = this.#take()
        filled = 0
      }
    }
    // An empty file has one empty leaf.
    if (filled > 0 || isEmpty) yield this.#data(buffer, filled)
  }

  async *#leaves(chunks: AsyncIterable<Uint8Array>): ReturnType<NonNullable<ImporterOptions['bufferImporter']>> {
    for await (const data of chunks) {
      yield async () => {
        const bytes = this.#settings.rawLeaves ? data : this.#encode(data)
        const { cidVersion, rawLeaves, leafType } = this.#settings
        const cid = CID.create(rawLeaves ? 1 : cidVersion, rawLeaves ? RAW : DAG_PB, digest(bytes, SHA2_256))
        const { admitted, written } = this.#put(cid, bytes)
        // Errors are handled by the caller of the importer; the buffer is not reused then.
        written.then(() => this.#free.push(new Uint8Array(data.buffer))).catch(() => {})
        await admitted
        // The importer only uses the length of the data, unless the file has a single leaf.
        const unixfs = rawLeaves ? undefined : new UnixFS({ type: leafType, data })
        return { cid, unixfs, size: BigInt(bytes.length), block: data }
      }
    }
  }

  /** Writes the protobuf fields of a leaf around its data. */
  #encode(data: Uint8Array): Uint8Array {
    const { leafType } = this.#settings
    const head = leafHead(leafType, data.length)
    const tail = leafTail(data.length)
    const whole = new Uint8Array(data.buffer)
    const start = data.byteOffset - head.length
    whole.set(head, start)
    whole.set(tail, data.byteOffset + data.length)
    return whole.subarray(start, data.byteOffset + data.length + tail.length)
  }

  #data(buffer: Uint8Array, length: number): Uint8Array {
    return buffer.subarray(this.#frame.length, this.#frame.length + length)
  }

  #take(): Uint8Array {
    return this.#free.pop() ?? new Uint8Array(new ArrayBuffer(this.#settings.chunkSize + MAX_FRAME))
  }
}

/** Fields that precede the data of a leaf: `Data` of dag-pb, which contains `Type` and, if not empty, `Data` of UnixFS. */
function leafHead(leafType: LeafSettings['leafType'], length: number): Uint8Array {
  const unixfs = [0x08, LEAF_TYPES[leafType], ...(length === 0 ? [] : [0x12, ...bytesOf(length)])]
  return Uint8Array.from([0x0a, ...bytesOf(unixfs.length + length + leafTail(length).length), ...unixfs])
}

/** Field that follows the data: `filesize` of UnixFS. */
function leafTail(length: number): Uint8Array {
  return Uint8Array.from([0x18, ...bytesOf(length)])
}

function bytesOf(value: number): Uint8Array {
  return varint.encodeTo(value, new Uint8Array(varint.encodingLength(value)))
}
