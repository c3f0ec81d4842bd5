/** Finds the boundaries of chunks. Pure: the same content always yields the same chunks. */
export interface Chunker {
  /** Maximum size of a chunk, and the number of bytes that {@link Chunker.cut} needs. */
  readonly maxSize: number
  /**
   * Returns the length of the next chunk.
   *
   * @param pieces - the next `maxSize` bytes, or the rest of the content; not empty
   */
  cut(pieces: readonly Uint8Array[]): number
}
