import type { BuiltNode, DagBlocks, DagNode } from './nodes.ts'

/** Arranges the leaves of one file in a DAG. Keeps some links in memory, but no content. */
export interface FileLayout {
  /** UnixFS type of leaves that are not raw blocks. */
  readonly leafType: 'file' | 'raw'
  /** Adds the next leaf. Yields the nodes that are complete now. */
  add(leaf: DagNode): Iterable<BuiltNode>
  /** Yields the remaining nodes, and returns the root. */
  finish(): DagBlocks
}
