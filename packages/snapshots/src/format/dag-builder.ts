import { directoryBlocks, FileBuilder, NodeBuilder, sortByName } from '@ipfs-cluster/dag'
import type { Block, BlockTarget, ImportProfile } from '@ipfs-cluster/dag'
import { yieldIfDue } from '@ipfs-cluster/runtime'
import type { Link } from '../cache/upload-cache.ts'

/** Builds the DAGs that a peer would build from the same entries, because an index names its pages by their CIDs. */
export class DagBuilder {
  readonly #profile: ImportProfile
  readonly #nodes: NodeBuilder
  readonly #target: Pick<BlockTarget, 'put'> | undefined

  /** @param target - undefined to compute only the links */
  constructor(profile: ImportProfile, target?: Pick<BlockTarget, 'put'>) {
    this.#profile = profile
    this.#nodes = new NodeBuilder(profile)
    this.#target = target
  }

  /** @returns the same bytes, and a function to call once they are read */
  file(source: AsyncIterable<Uint8Array>): { content: AsyncIterable<Uint8Array>; finish: () => Promise<Link> } {
    const file = new FileBuilder(this.#nodes, this.#profile, [])
    const store = (chunk: Uint8Array): Promise<void> => this.#store(file.push([chunk]))
    async function* content(): AsyncGenerator<Uint8Array, void, void> {
      for await (const chunk of source) {
        // Reading, encrypting and sending can all finish without waiting, which would starve timers and responses.
        await yieldIfDue()
        await store(chunk)
        yield chunk
      }
    }
    return { content: content(), finish: () => this.#store(file.finish()) }
  }

  directory(entries: ReadonlyMap<string, Link>): Promise<Link> {
    const links = Array.from(entries, ([name, { cid, size }]) => ({ name, cid, size, fileSize: 0 }))
    return this.#store(
      directoryBlocks(
        this.#nodes,
        sortByName(links, ({ name }) => name),
        this.#profile,
        []
      )
    )
  }

  async #store<T>(blocks: Generator<Block, T, undefined>): Promise<T> {
    for (;;) {
      const next = blocks.next()
      if (next.done === true) return next.value
      await this.#target?.put(next.value)
    }
  }
}
