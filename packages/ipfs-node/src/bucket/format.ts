import type { AbortOptions } from '@libp2p/interface'
import { BucketError } from '../errors.ts'
import { checkFormat, FORMAT_NAME } from '../repo/format.ts'
import type { Bucket } from './interface.ts'

/**
 * Format version of a new prefix, and the highest one that this release supports. It covers the lease, the manifests
 * and the object names. To raise the version of a prefix, hold its lease, and first raise the format version of the
 * repo, which stores copies of the manifests.
 */
export const BUCKET_FORMAT = 1

/** Maximum number of bytes to read from the object with the format version. */
const MAX_SIZE = 64

/**
 * @param mayBeNewer - called if the format version is missing; returns true if a newer release may have used the prefix
 * @returns false if the format version is missing and may be written
 * @throws BucketError with the fault `conflict` if this release must not use the prefix
 */
export async function checkBucketFormat(
  bucket: Bucket,
  mayBeNewer: () => Promise<boolean>,
  options: AbortOptions
): Promise<boolean> {
  const text = (await bucket.get(FORMAT_NAME, { ...options, length: MAX_SIZE }))?.toString()
  if (text === undefined && !(await mayBeNewer())) return false
  const refusal = checkFormat(bucket.url, text, BUCKET_FORMAT)
  if (refusal !== undefined) throw new BucketError('conflict', `${refusal.problem}. ${refusal.advice}`)
  return true
}

export async function writeBucketFormat(bucket: Bucket, options: AbortOptions): Promise<void> {
  await bucket.put(FORMAT_NAME, Buffer.from(`${BUCKET_FORMAT}\n`), options)
}
