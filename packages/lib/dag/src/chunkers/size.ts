import { lengthOf } from '../block.ts'
import type { Chunker } from './chunker.ts'

/** Chunks of equal size. */
export function sizeChunker(size: number): Chunker {
  return { maxSize: size, cut: lengthOf }
}
