import type { PeerOverview } from '@ipfs-cluster/api'
import { namesOf } from './names.ts'

const UNAVAILABLE = { text: 'is unavailable', advice: 'check the S3 service, ipfs_node.s3 and the log' }

/** Values of `PeerOverview.bucketFault` that fail the `bucket` check. */
export const BUCKET_FAULTS: ReadonlyMap<string | undefined, typeof UNAVAILABLE> = new Map(
  Object.entries({
    unavailable: UNAVAILABLE,
    slow: { text: 'is too slow', advice: 'check the connection to the S3 service' },
    denied: { text: 'denies access', advice: 'check the AWS credentials, their permissions and the region' },
    full: { text: 'is full', advice: 'raise the quota of the bucket, or collect garbage' },
    damaged: {
      text: 'has corrupt or missing objects',
      advice: 'run "ipfs-cluster-ctl verify --all", then collect garbage'
    },
    disk: {
      text: 'is not receiving uploads because of a local disk error',
      advice: 'free disk space and check the log'
    },
    conflict: { text: 'has another node on the same prefix', advice: 'stop the other node, then restart the peer' }
  })
)

export function describeBucketFaults(peers: readonly PeerOverview[]): string {
  return byFault(peers)
    .map(([{ text }, group]) => `the bucket of ${namesOf(group)} ${text}`)
    .join('; ')
}

export function bucketAdvice(peers: readonly PeerOverview[]): string {
  return byFault(peers)
    .map(([{ advice }, group]) => `${advice} on ${namesOf(group)}`)
    .join('; ')
}

/** Describes the bytes that are not yet uploaded. Returns undefined if no peer uses a bucket. */
export function describeBacklog(peers: readonly PeerOverview[]): string | undefined {
  const backlogs = peers.flatMap(({ bucketBacklog }) => bucketBacklog ?? [])
  return backlogs.length === 0 ? undefined : `${backlogs.reduce((sum, bytes) => sum + bytes)} bytes not yet uploaded`
}

function byFault(peers: readonly PeerOverview[]): [typeof UNAVAILABLE, PeerOverview[]][] {
  return [...Map.groupBy(peers, ({ bucketFault }) => BUCKET_FAULTS.get(bucketFault) ?? UNAVAILABLE)]
}
