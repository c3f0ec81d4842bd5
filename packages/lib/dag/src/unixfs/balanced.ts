import { withoutData } from './nodes.ts'
import type { FileLayout } from './layout.ts'
import type { BuiltNode, DagBlocks, DagNode, NodeBuilder } from './nodes.ts'

/** The default layout: all leaves are at the same depth, and all nodes but the last of each level are full. */
export class BalancedLayout implements FileLayout {
  readonly leafType = 'file'
  readonly #nodes: NodeBuilder
  readonly #maxLinks: number
  /** Nodes without a parent, by level, the leaves first. Each level contains fewer than `maxLinks`. */
  readonly #levels: DagNode[][] = []

  constructor(nodes: NodeBuilder, maxLinks: number) {
    this.#maxLinks = maxLinks
    this.#nodes = nodes
  }

  *add(leaf: DagNode): Generator<BuiltNode, void, undefined> {
    let node = leaf
    for (let level = 0; ; level++) {
      const siblings = (this.#levels[level] ??= [])
      siblings.push(node)
      if (siblings.length < this.#maxLinks) return
      const parent = this.#nodes.inner(siblings)
      yield parent
      siblings.length = 0
      node = withoutData(parent)
    }
  }

  *finish(): DagBlocks {
    if (this.#levels.length === 0) yield* this.#addEmptyLeaf()
    for (let level = 0; ; level++) {
      const siblings = this.#levels[level] ?? []
      const [only] = siblings
      const isTop = level >= this.#levels.length - 1
      if (isTop && only !== undefined && siblings.length === 1) return only
      if (only === undefined) continue
      const parent = this.#nodes.inner(siblings)
      yield parent
      const parents = (this.#levels[level + 1] ??= [])
      parents.push(withoutData(parent))
    }
  }

  *#addEmptyLeaf(): Generator<BuiltNode, void, undefined> {
    const leaf = this.#nodes.leaf([], this.leafType)
    yield leaf
    yield* this.add(withoutData(leaf))
  }
}
