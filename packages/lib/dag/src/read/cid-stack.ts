import { CID } from 'multiformats/cid'

/** Approximate overhead of a list, in bytes. */
const LIST_BYTES = 256

/** Stack of CID lists, stored as bytes: as an object, a CID takes twenty times the memory. */
export class CidStack {
  readonly #lists: Uint8Array[] = []
  #byteLength = 0

  /** Bytes of memory for the lists, each of which can be a view of a buffer of twice its size. */
  get byteLength(): number {
    return this.#byteLength
  }

  get isEmpty(): boolean {
    return this.#lists.length === 0
  }

  /** Pushes concatenated CIDs, which are popped in their order. */
  push(bytes: Uint8Array): void {
    if (bytes.length === 0) return
    this.#lists.push(bytes)
    this.#byteLength += LIST_BYTES + 2 * bytes.length
  }

  pop(): CID | undefined {
    const list = this.#lists.pop()
    if (list === undefined) return undefined
    this.#byteLength -= LIST_BYTES + 2 * list.length
    const [cid, rest] = CID.decodeFirst(list)
    // A view keeps the whole list in memory, at each level of a deep DAG, so a small rest is copied.
    this.push(2 * rest.length < rest.buffer.byteLength ? new Uint8Array(rest) : rest)
    return cid
  }
}
