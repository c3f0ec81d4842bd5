/** Finds the boundaries of chunks. Pure: the same content always yields the same chunks. */
export interface Chunker {
  /** Maximum size of a chunk, and the number of bytes that {@link Chunker.cut} needs. */
  readonly maxSize: number
  /** True if all chunks but the last one have that size, whatever the content. */
  readonly isFixed: boolean
  /**
   * Returns the length of the next chunk.
   *
   * @param bytes - the next `maxSize` bytes, or the rest of the content; not empty
   */
  cut(bytes: Uint8Array): number
}
