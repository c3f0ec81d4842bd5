import type { S3ServiceException } from '@aws-sdk/client-s3'
import { ProxyError } from '@ipfs-cluster/runtime/proxy'
import { codeOf } from '../errors.ts'
import type { BucketFault } from '../errors.ts'

type S3Error = Error & Partial<Pick<S3ServiceException, '$metadata'>>

/** Code of a successful response that is not the listing of the bucket. */
export const NOT_A_LISTING = 'NotABucketListing'

/** Code of a listing that is incomplete, but does not say where to continue. */
export const TRUNCATED_LISTING = 'TruncatedListing'

/** Codes with which Alibaba OSS, Tencent COS, Huawei OBS and Volcengine TOS reject the path style. */
const PATH_STYLE_REJECTED = /DomainForbidden|VirtualHostDomainRequired|InvalidPathAccess/

/** Fixes by error code. The first match applies. */
const ADVICE: readonly (readonly [RegExp, string])[] = [
  [
    PATH_STYLE_REJECTED,
    'The service requires virtual-hosted-style requests. Use a hostname in ipfs_node.s3.endpoint, and a bucket name ' +
      'that is valid in a hostname'
  ],
  [/NoSuchBucket/, 'Create the bucket, or correct ipfs_node.s3.bucket'],
  [/Redirect|Region|AuthorizationHeaderMalformed/, 'Set ipfs_node.s3.region to the region of the bucket'],
  [/MaxVersions/, 'Delete the noncurrent versions of the object, and add a lifecycle rule that expires them'],
  [/InvalidObjectState/, 'The object is archived. Restore it, and remove the lifecycle rule that archives objects'],
  [
    new RegExp(TRUNCATED_LISTING),
    'The service returns only a part of the listing. Use one that supports ListObjectsV2'
  ],
  [/RequestTimeTooSkewed/, 'Correct the clock of this machine'],
  [
    /ALTNAME/,
    'The TLS certificate is for another hostname. Check ipfs_node.s3.endpoint. A wildcard does not match a bucket name with dots'
  ],
  [/CERT|SIGNATURE$/, 'The TLS certificate is not trusted. For a private authority, set NODE_EXTRA_CA_CERTS'],
  [/ENOTFOUND|EAI_AGAIN/, 'The hostname does not resolve. Check ipfs_node.s3.endpoint and its DNS records'],
  [/Credentials|InvalidAccessKeyId|SignatureDoesNotMatch|Token/, 'Check the credentials']
]

const ADVICE_BY_FAULT: Partial<Record<BucketFault, string>> = {
  denied: 'Check the credentials and their permissions',
  full: 'Raise the quota of the bucket',
  slow: 'Check the connection to the service'
}

/**
 * Returns the error code of the system or the service. The service's message is left out, as it can quote credentials.
 */
export function errorCode(err: unknown): string {
  const { name } = err as Error
  const status = statusOf(err)
  // A response to HEAD, or from a proxy, carries no error code.
  return codeOf(err) ?? (status !== undefined && /^(Unknown|Error$)/.test(name) ? `HTTP ${status}` : name)
}

/** HTTP status of the response; undefined if there was none. */
export function statusOf(err: unknown): number | undefined {
  return (err as S3Error).$metadata?.httpStatusCode
}

export function faultOf(err: unknown): BucketFault {
  const { name, message } = err as Error
  // The SDK reports a connection reset as a TimeoutError, so the code of the error is checked first.
  if (['ECONNRESET', 'EPIPE'].includes(codeOf(err) ?? '') || PATH_STYLE_REJECTED.test(name)) return 'unavailable'
  const status = statusOf(err)
  // There is no standard code for a full bucket. Garage responds with AccessDenied.
  if (status === 507 || /quota|StorageFull/i.test(name + message)) return 'full'
  if (status === 401 || status === 403 || /Credentials|Token|Authorization/.test(name)) return 'denied'
  return /Timeout|Abort|SlowDown/.test(name) ? 'slow' : 'unavailable'
}

/** The next step for an operator. */
export function adviceFor(err: unknown): string {
  if (err instanceof ProxyError) return err.message
  if (statusOf(err) === 407) return 'Check the credentials of the proxy in HTTP_PROXY'
  const code = errorCode(err)
  const advice = ADVICE.find(([pattern]) => pattern.test(code))?.[1] ?? ADVICE_BY_FAULT[faultOf(err)]
  return advice ?? 'Check that ipfs_node.s3.endpoint is the S3 API of a running service'
}

/** True if a listing failed only because the bucket is not at that URL. */
export function isWrongAddress(err: unknown): boolean {
  const code = errorCode(err)
  return PATH_STYLE_REJECTED.test(code) || code === 'NoSuchKey' || code === NOT_A_LISTING
}

/** True if the service has rejected a request, and would reject it again. */
export function isRejection(err: unknown): boolean {
  const status = statusOf(err) ?? 0
  return status === 501 || (status >= 400 && status < 500 && status !== 408 && status !== 429)
}
