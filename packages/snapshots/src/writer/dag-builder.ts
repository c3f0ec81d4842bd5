import { directoryBlocks, FileBuilder, NodeBuilder, sortByName } from '@ipfs-cluster/dag'
import type { Block, BlockTarget, ImportProfile } from '@ipfs-cluster/dag'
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

  async file(content: Uint8Array): Promise<Link> {
    const file = new FileBuilder(this.#nodes, this.#profile, [])
    await this.#store(file.push([content]))
    return this.#store(file.finish())
  }

  directory(entries: ReadonlyMap<string, Link>): Promise<Link> {
    const links = Array.from(entries, ([name, { cid, size }]) => ({ name, cid, size, fileSize: 0 }))
    const sorted = sortByName(links, ({ name }) => name)
    return this.#store(directoryBlocks(this.#nodes, sorted, this.#profile, []))
  }

  async #store<T>(blocks: Generator<Block, T, undefined>): Promise<T> {
    for (;;) {
      const next = blocks.next()
      if (next.done === true) return next.value
      await this.#target?.put(next.value)
    }
  }
}
