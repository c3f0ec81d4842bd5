/**
 * Media type of a streamed response that ends with a closing record
 * (docs/reference/rest-api.md#detect-failures-in-streams). A peer sends it only if the `Accept` header names it. Unlike
 * a trailer, the record passes through reverse proxies and is visible to browsers.
 *
 * The body is a sequence of frames, each a big-endian length and that many bytes. A length of 0 ends the frames, and
 * the rest is the {@link ClosingRecord} as JSON.
 */
export const FRAMED_STREAM_TYPE = 'application/vnd.ipfs-cluster.stream'

/** Size of the length before each frame, in bytes. */
export const FRAME_PREFIX_SIZE = 4

/** The end of a framed stream. */
export interface ClosingRecord {
  /** Empty if the stream is complete. */
  readonly errors: readonly string[]
  /** Error code of the first error. Absent if the stream is complete. */
  readonly code?: string
}
