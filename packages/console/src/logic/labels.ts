import type { TrackerStatus } from '@ipfs-cluster/api'

export const STATUS_LABELS: Readonly<Record<TrackerStatus, string>> = {
  undefined: 'unknown',
  cluster_error: 'peer unreachable',
  pin_error: 'failed',
  unpin_error: 'unpin failed',
  pinned: 'pinned',
  pinning: 'pinning',
  unpinning: 'unpinning',
  unpinned: 'not pinned',
  remote: 'not allocated',
  pin_queued: 'queued',
  unpin_queued: 'unpin queued',
  sharded: 'sharded',
  unexpectedly_unpinned: 'missing from IPFS node'
}

export const REDUNDANCY_LABELS = {
  standard: 'Erasure coding, survives 2 failures',
  strong: 'Erasure coding, survives 3 failures',
  max: 'Erasure coding, survives 4 failures'
}

/** The fields for the replication factors. */
export const FACTOR_LABELS = { min: 'Minimum replicas', max: 'Maximum replicas' } as const
