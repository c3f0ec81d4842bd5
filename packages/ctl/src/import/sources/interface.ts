import type { Pin } from '@ipfs-cluster/api'

/** The fields of a pin that an import copies. */
export interface SourcePin extends Pick<Pin, 'cid' | 'name' | 'mode' | 'metadata' | 'origins'> {
  /** How a cluster stores the pin. Absent for sources without such options. */
  readonly original?: Pick<Pin, 'type' | 'expireAt' | 'replicationFactorMin' | 'replicationFactorMax'>
}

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
