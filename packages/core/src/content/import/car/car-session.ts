import { ClusterError } from '@ipfs-cluster/api'
import type { AddedOutput } from '@ipfs-cluster/api'
import { withSignal } from '@ipfs-cluster/runtime'
import { code as DAG_PB, decode } from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'
import * as raw from 'multiformats/codecs/raw'
import type { CID } from 'multiformats/cid'
import { ROOT_BYTES, splitEntryPath } from '@ipfs-cluster/dag'
import { readCar } from './car-reader.ts'
import type { Block } from '../../../ipfs/interface.ts'
import type { AddEntry, EntrySession, SessionInit } from '../interface.ts'

/**
 * Imports the blocks of a CAR. Only the first entry is used, as in the Go release. No block is marked as a root: a CAR
 * may be partial, and an IPFS node that pins it would search for the missing blocks forever.
 */
export class CarSession implements EntrySession {
  readonly #init: SessionInit
  #roots: readonly CID[] = []

  constructor(init: SessionInit) {
    this.#init = init
  }

  get roots(): readonly CID[] {
    return this.#roots
  }

  get isFull(): boolean {
    return this.#roots.length > 0
  }

  /**
   * Yields one output per root once all blocks have been passed on.
   *
   * @throws ClusterError `ERR_BAD_CAR`; `ERR_BAD_REQUEST` if the entry is not a file, or is to be wrapped in a
   *   directory
   */
  async *add(entry: AddEntry): AsyncGenerator<AddedOutput, void, undefined> {
    if (this.#init.wrap) throw new ClusterError('ERR_BAD_REQUEST', 'cannot wrap a CAR file upload')
    const { root: name, below } = splitEntryPath(entry.path, false)
    if (entry.kind !== 'file' || entry.content === undefined || below.length > 0) {
      throw new ClusterError('ERR_BAD_REQUEST', 'expected CAR file is not of type file')
    }
    const { roots, blocks } = await readCar(withSignal(entry.content, this.#init.signal))
    if (roots.length > 1 && this.#init.singleRoot) {
      throw new ClusterError('ERR_BAD_CAR', 'only CAR files with a single root can be sharded')
    }
    this.#init.memory?.charge(roots.length * ROOT_BYTES)
    const summary = await this.#putAll(blocks, roots)
    if (summary.blocks === 0) throw new ClusterError('ERR_BAD_CAR', 'the CAR has no blocks')
    this.#roots = roots
    for (const cid of roots) {
      const size = summary.fileSizes.get(keyOf(cid)) ?? 0
      yield { name, cid, bytes: summary.bytes, size, allocations: [...this.#init.target.allocations] }
    }
  }

  async *finish(): AsyncGenerator<AddedOutput, void, undefined> {}

  async #putAll(blocks: AsyncIterable<Block>, roots: readonly CID[]): Promise<CarSummary> {
    const summary: CarSummary = { blocks: 0, bytes: 0, fileSizes: new Map(roots.map((root) => [keyOf(root), 0])) }
    for await (const block of blocks) {
      summary.blocks++
      summary.bytes += block.data.length
      const key = keyOf(block.cid)
      if (summary.fileSizes.has(key)) summary.fileSizes.set(key, fileSizeOf(block))
      const wait = this.#init.target.put(block)
      if (wait !== undefined) await wait
    }
    return summary
  }
}

interface CarSummary {
  blocks: number
  bytes: number
  /** File sizes of the roots. */
  fileSizes: Map<string, number>
}

/** Returns a map key for a CID. A key is created for each block, and this one is cheaper than the CID's text. */
function keyOf({ bytes }: CID): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1')
}

/** Size of a UnixFS file; 0 for any other node. */
function fileSizeOf({ cid, data }: Block): number {
  if (cid.code === raw.code) return data.length
  if (cid.code !== DAG_PB) return 0
  try {
    const { Data } = decode(data)
    return Data === undefined ? 0 : Number(UnixFS.unmarshal(Data).fileSize())
  } catch {
    return 0
  }
}
