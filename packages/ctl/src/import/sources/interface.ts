import type { Pin } from '@ipfs-cluster/api'

/** The fields of a pin that an import copies. */
export type SourcePin = Pick<Pin, 'cid' | 'name' | 'mode' | 'metadata' | 'origins'>

/** The pins of a source. An error, whether yielded or thrown, means that the listing is incomplete. */
export type Listing = AsyncIterable<SourcePin | Error>

/** A place to import pins from. */
export interface Source {
  /** Identifies the source in the metadata of pins. Contains no secret. */
  readonly label: string
  readonly listing: Listing
  /** Formats an error of the listing without credentials. */
  describe(error: unknown): string
}
