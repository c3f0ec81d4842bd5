import type { PinDetail, TrackerStatus } from '@ipfs-cluster/api'
import { cidToText, Time } from '@ipfs-cluster/api'
import type { Operation } from './queue/operation.ts'
import type { Outage } from './queue/outage-breaker.ts'
import { cidOfKey } from '../state/cid-key.ts'

/** State around an operation that its explanation needs. */
export interface OperationContext {
  outage: Outage | undefined
  /** Position in the queue; 0 if not determined. */
  place: number
  /** Number of queued operations in the same lane. */
  waiting: number
  /** Milliseconds until the next retry. */
  retryIn: number
  now: Time
  /** Why no block arrives, according to the IPFS node. */
  stall?: string | undefined
  /** Bytes that the running call has fetched. */
  bytes?: number | undefined
}

/** Explains the state of an operation. */
export function operationDetail(operation: Operation, circumstances: OperationContext): PinDetail {
  const { phase, blocks, progressAt, error } = operation
  const { place, waiting, retryIn, now, bytes } = circumstances
  const isRetained = operation.retainedAt !== undefined
  const isWaiting = phase === 'queued' && !isRetained
  return {
    reason: isRetained
      ? `retained until the allocated peers have confirmed their replicas: ${error}`
      : REASONS[phase](operation, circumstances),
    queuePlace: isWaiting ? place : 0,
    queueLength: isWaiting ? waiting : 0,
    blocks,
    ...(bytes !== undefined && { bytes }),
    lastProgress: progressAt,
    lastError: isRetained ? '' : error,
    nextTry: phase === 'error' ? later(now, retryIn) : Time.ZERO
  }
}

/** Explains the state of a pin without an operation. */
export function settledDetail(status: TrackerStatus, error: string): PinDetail {
  return {
    reason: SETTLED_REASONS[status] ?? 'the status is unknown',
    queuePlace: 0,
    queueLength: 0,
    blocks: 0,
    lastProgress: Time.ZERO,
    lastError: error,
    nextTry: Time.ZERO
  }
}

const SETTLED_REASONS: Readonly<Partial<Record<TrackerStatus, string>>> = {
  pinned: 'the content is pinned on the IPFS node of this peer',
  remote: 'the pin is allocated to other peers',
  sharded: 'the content is sharded, and each shard is pinned separately',
  unpinned: 'the CID is not in the pinset',
  pin_queued: 'this peer has just started and will pin the content soon',
  unexpectedly_unpinned: 'the pin is missing from the IPFS node of this peer. The next recovery will pin it again',
  cluster_error: 'the IPFS node of this peer is unavailable'
}

const REASONS: Readonly<Record<Operation['phase'], (operation: Operation, circumstances: OperationContext) => string>> =
  {
    queued(operation, { outage, place, waiting }) {
      const position =
        place === 0 ? `waiting in a queue of ${waiting}` : `at position ${place} of ${waiting} in the queue`
      const where = operation.isUploaded ? `${position} of uploads` : position
      if (outage !== undefined)
        return `${where}, paused because the IPFS node has been unavailable since ${outage.since.toString()}`
      if (operation.preemptions > 0 && !operation.isUploaded) return `${where}, requeued because the download stalled`
      return where
    },
    running({ kind, blocks, progressAt, since, isUploaded }, { now, stall }) {
      if (kind === 'remote')
        return 'the pin is allocated to other peers, and this peer is checking whether to release its replica'
      if (kind !== 'pin') return 'the IPFS node is unpinning the content'
      if (stall !== undefined)
        return `no block received for ${seconds(progressAt.isZero ? since : progressAt, now)} s: ${stall}`
      if (isUploaded) return 'the blocks were uploaded to this peer, which is confirming the pin'
      if (progressAt.isZero) {
        return `no block received for ${seconds(since, now)} s: the IPFS node may be unable to find a provider`
      }
      return `fetched ${blocks} blocks, most recently ${seconds(progressAt, now)} s ago`
    },
    error({ key, attempts }, { retryIn }) {
      const tries = attempts === 1 ? 'failed once' : `failed ${attempts} times`
      return `${tries}; next retry in ${Math.ceil(retryIn / 1000)} s. To retry now, run "ipfs-cluster-ctl recover ${cidToText(cidOfKey(key))}"`
    }
  }

function seconds(from: Time, to: Time): number {
  return Math.max(0, Math.round((to.toMilliseconds() - from.toMilliseconds()) / 1000))
}

function later(time: Time, milliseconds: number): Time {
  return Time.fromUnixNanoseconds(time.toUnixNanoseconds() + BigInt(Math.round(milliseconds)) * 1_000_000n)
}
