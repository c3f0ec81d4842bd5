import type { Location } from './rows.ts'

/** A block in a segment. */
export interface ListedBlock extends Omit<Location, 'segment'> {
  multihash: Uint8Array
}

export interface StoreReadOptions {
  /** Reads from the file or the bucket, to prove that they still store the bytes. @default false */
  uncached?: boolean
  /**
   * Checks the CRC of a block on the local disk, instead of its hash. That detects damage, but proves no content.
   *
   * @default false
   */
  acceptsChecksum?: boolean
  /** Awaited before a block of this many bytes is read. The result is disposed of once the block is verified. */
  admit?: ((length: number) => Promise<Disposable> | undefined) | undefined
}

/** The object in a bucket that has replaced the file of a segment. */
export interface RemoteObject {
  /** Size of the object, in bytes. */
  readonly size: number
  /** A local file that was written at the time of the upload. */
  readonly path: string
  /**
   * Reads unverified bytes; fewer if the object is truncated or missing.
   *
   * @throws BucketError if the request to the bucket fails
   */
  read(offset: number, length: number, options?: StoreReadOptions): Promise<Buffer>
  blocks(): Promise<Iterable<ListedBlock>>
  /** Drops a range from the cache. */
  invalidate(offset: number, length: number): void
  /** Schedules the deletion, which waits until the blocks that were moved out of the object are uploaded. */
  release(): Promise<void>
}

/** Takes over the segments of a store. */
export interface RemoteStorage {
  /** The uploaded objects, by segment ID. */
  readonly objects: ReadonlyMap<number, RemoteObject>
  /** Waits until the upload backlog has space. @throws Error with code `ENOSPC` if uploads are failing */
  admit(): Promise<void>
  /** Receives a block that the bucket does not return correctly. */
  onDamage(multihash: Uint8Array): void
}
