import { ChunkBuffer } from '../chunkers/chunk-buffer.ts'
import { BalancedLayout } from './balanced.ts'
import { withoutData } from './nodes.ts'
import { TrickleLayout } from './trickle.ts'
import type { ImportProfile } from '../profile.ts'
import type { FileLayout } from './layout.ts'
import type { BuiltNode, DagBlocks, NodeBuilder } from './nodes.ts'

/**
 * Builds the DAG of one file. Keeps in memory only a chunk, the latest pieces of content and some links.
 *
 * @example
 * for (const pieces of content) for (const block of file.push(pieces)) store(block)
 * const root = yield* file.finish()
 */
export class FileBuilder {
  readonly #nodes: NodeBuilder
  readonly #chunks: ChunkBuffer
  readonly #layout: FileLayout
  readonly #metadata: readonly number[]
  /** With metadata, the latest node is held back: it may be the root, which gets the metadata. */
  #held: BuiltNode | undefined

  constructor(nodes: NodeBuilder, { chunker, layout, maxFileLinks }: ImportProfile, metadata: readonly number[]) {
    this.#nodes = nodes
    this.#chunks = new ChunkBuffer(chunker)
    this.#layout = new (layout === 'trickle' ? TrickleLayout : BalancedLayout)(nodes, maxFileLinks)
    this.#metadata = metadata
  }

  *push(pieces: readonly Uint8Array[]): Generator<BuiltNode, void, undefined> {
    for (const piece of pieces) this.#chunks.push(piece)
    yield* this.#holdLast(this.#takeChunks(false))
  }

  *finish(): DagBlocks {
    yield* this.#holdLast(this.#takeChunks(true))
    const link = yield* this.#holdLast(this.#layout.finish())
    if (this.#held === undefined) return link
    const root = this.#nodes.withMetadata(this.#held, this.#metadata)
    yield root
    return withoutData(root)
  }

  *#holdLast<T>(nodes: Generator<BuiltNode, T, undefined>): Generator<BuiltNode, T, undefined> {
    if (this.#metadata.length === 0) return yield* nodes
    for (;;) {
      const next = nodes.next()
      if (next.done === true) return next.value
      if (this.#held !== undefined) yield this.#held
      this.#held = next.value
    }
  }

  *#takeChunks(isEnd: boolean): Generator<BuiltNode, void, undefined> {
    for (let chunk = this.#chunks.next(isEnd); chunk !== undefined; chunk = this.#chunks.next(isEnd)) {
      const leaf = this.#nodes.leaf(chunk, this.#layout.leafType)
      yield leaf
      yield* this.#layout.add(withoutData(leaf))
    }
  }
}
