import type { AbortOptions } from '@libp2p/interface'
import type { CID } from 'multiformats/cid'

/** Location of the blocks in S3. Credentials come from the default provider chain of the AWS SDK. */
export interface S3Init {
  /** Name of an existing bucket. */
  bucket: string
  /** Directory in the bucket, without a trailing slash. Only one node can use it. */
  prefix: string
  /**
   * URL of an S3-compatible service. The node detects whether it needs path-style or virtual-hosted-style requests.
   *
   * @default Amazon S3
   */
  endpoint?: string | undefined
  /** @default `AWS_REGION`, or `us-east-1` */
  region?: string | undefined
  /**
   * Local disk space for blocks, in bytes: half for the upload backlog, and half for reads.
   *
   * @default 1_073_741_824
   */
  cacheSize?: number | undefined
  /**
   * ID of the lease of a stopped node whose prefix this node takes over. The error of a refused start includes the ID.
   *
   * @default the prefix of another node, or of a copy of this one, is refused
   */
  takeOver?: string | undefined
}

/**
 * Returns a sample of the pins that are older than `before` (Unix milliseconds). The sample is empty while any pin of
 * the cluster is under-replicated.
 */
export type SettledPins = (before: number, options: AbortOptions) => Promise<CID[]>

export interface GetOptions extends AbortOptions {
  /** @default 0 */
  offset?: number
  /** Maximum number of bytes. */
  length: number
}

export interface PruneOptions extends AbortOptions {
  /** Called before each deletion. If the callback throws, the cleanup ends. */
  beforeDelete: () => Promise<void>
}

/** The objects below one prefix. All methods time out, and fail with a `BucketError`. */
export interface Bucket {
  /** Location of the prefix, such as `s3://bucket/prefix`. */
  readonly url: string
  /** URL of the service; empty for Amazon S3. */
  readonly endpoint: string
  /** @returns undefined if the object does not exist */
  get(name: string, options: GetOptions): Promise<Buffer | undefined>
  /** @returns false if a versioned bucket has refused to delete the replaced version */
  put(name: string, bytes: Uint8Array, options?: AbortOptions): Promise<boolean>
  /** Deletes an object, including all its versions if the bucket allows that. */
  delete(name: string, options?: AbortOptions): Promise<void>
  /** Deletes the redundant versions that crashes and retries leave in a versioned bucket. */
  prune(options: PruneOptions): Promise<void>
  list(options?: AbortOptions): AsyncIterable<string>
  /** Closes all connections. */
  close(): void
}
