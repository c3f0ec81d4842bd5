import { TRICKLE_REPEAT } from '../defaults.ts'
import { withoutData } from './nodes.ts'
import type { FileLayout } from './layout.ts'
import type { BuiltNode, DagBlocks, DagNode, NodeBuilder } from './nodes.ts'

/** A node that is not full. Its children are leaves, then four subtrees of depth 1, four of depth 2, and so on. */
interface OpenNode {
  /** Maximum depth of the node's subtrees, exclusive. */
  maxDepth: number
  children: DagNode[]
}

/** The layout for streaming: the first leaves are children of the root. */
export class TrickleLayout implements FileLayout {
  readonly leafType = 'raw'
  readonly #nodes: NodeBuilder
  readonly #maxLinks: number
  /** The node to which leaves are added, and its ancestors from the root down. */
  #current: OpenNode = { maxDepth: Infinity, children: [] }
  readonly #parents: OpenNode[] = []

  constructor(nodes: NodeBuilder, maxLinks: number) {
    this.#maxLinks = maxLinks
    this.#nodes = nodes
  }

  *add(leaf: DagNode): Generator<BuiltNode, void, undefined> {
    while (this.#current.children.length >= this.#maxLinks) {
      const { children, maxDepth } = this.#current
      const depth = 1 + Math.floor((children.length - this.#maxLinks) / TRICKLE_REPEAT)
      if (depth < maxDepth) {
        this.#parents.push(this.#current)
        this.#current = { maxDepth: depth, children: [] }
      } else {
        yield this.#close()
      }
    }
    this.#current.children.push(leaf)
  }

  *finish(): DagBlocks {
    for (;;) {
      const isRoot = this.#parents.length === 0
      const node = this.#close()
      yield node
      if (isRoot) return withoutData(node)
    }
  }

  /** Builds the current node, and continues with its parent. */
  #close(): BuiltNode {
    const node = this.#nodes.inner(this.#current.children)
    const parent = this.#parents.pop()
    if (parent !== undefined) {
      parent.children.push(withoutData(node))
      this.#current = parent
    }
    return node
  }
}
