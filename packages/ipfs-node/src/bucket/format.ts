import type { AbortOptions } from '@libp2p/interface'
import { BucketError } from '../errors.ts'
import { checkFormat, FORMAT_NAME } from '../repo/format.ts'
import type { Bucket } from './interface.ts'

/**
 * Format of a new prefix, and the highest one that this version uses. It covers the lease, the manifests and the names of the
 * objects. To raise the number of a prefix, hold its lease, and first raise that of the repo, which has copies of the manifests.
 */
export const BUCKET_FORMAT = 1

/** Bytes that are read of the number. */
const MAX_SIZE = 64

/**
 * @param mayBeNewer - is called if the number is missing
 * @returns false if the number is missing, and may be written
 * @throws BucketError with the fault `conflict` if this version must not use the prefix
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
