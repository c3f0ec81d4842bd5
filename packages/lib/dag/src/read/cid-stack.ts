import { CID } from 'multiformats/cid'

/** Stack of CID lists, stored as bytes: as an object, a CID takes twenty times the memory. */
export class CidStack {
  readonly #lists: Uint8Array[] = []

  get isEmpty(): boolean {
    return this.#lists.length === 0
  }

  /** Pushes concatenated CIDs, which are popped in their order. */
  push(bytes: Uint8Array): void {
    if (bytes.length > 0) this.#lists.push(bytes)
  }

  pop(): CID | undefined {
    const list = this.#lists.pop()
    if (list === undefined) return undefined
    const [cid, rest] = CID.decodeFirst(list)
    // A view keeps the whole list in memory, at each level of a deep DAG, so a small rest is copied.
    this.push(2 * rest.length < rest.buffer.byteLength ? new Uint8Array(rest) : rest)
    return cid
  }
}
