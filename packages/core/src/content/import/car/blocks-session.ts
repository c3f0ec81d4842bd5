import { ClusterError } from '@ipfs-cluster/api'
import type { AddedOutput } from '@ipfs-cluster/api'
import { parseCar } from '@ipfs-cluster/dag'
import { withSignal } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { AddEntry, EntrySession, SessionInit } from '../interface.ts'
import { verified } from './car-reader.ts'

/**
 * Imports an incremental upload (docs/dev/spec/rest.md#incremental-uploads). Each entry is a CAR. Only the last one
 * names a root, and ends with its block.
 */
export class BlocksSession implements EntrySession {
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
   * @throws ClusterError `ERR_BAD_CAR` if the CAR file is malformed, `ERR_BAD_REQUEST` if the entry is not a file, or
   *   has roots other than its last block
   */
  async *add({ path, content }: AddEntry): AsyncGenerator<AddedOutput, void, undefined> {
    const { target, signal } = this.#init
    if (content === undefined) throw badUpload('each part must be a CAR file')
    const { roots, blocks } = await parseCar(withSignal(content, signal))
    let last: CID | undefined
    for await (const block of verified(blocks)) {
      last = block.cid
      const wait = target.put(block)
      if (wait !== undefined) await wait
    }
    const [root] = roots
    if (root === undefined) return
    if (roots.length > 1 || !root.equals(last)) throw badUpload('the last CAR file must have one root, and end with it')
    this.#roots = roots
    target.markRoot(root)
    yield { name: path, cid: root, bytes: 0, size: 0, allocations: [...target.allocations] }
  }

  /** @throws ClusterError `ERR_BAD_REQUEST` without a root */
  async *finish(): AsyncGenerator<AddedOutput, void, undefined> {
    if (!this.isFull) throw badUpload('no CAR file names a root')
    yield* []
  }
}

function badUpload(reason: string): ClusterError {
  return new ClusterError('ERR_BAD_REQUEST', `invalid upload with format=blocks: ${reason}`)
}
