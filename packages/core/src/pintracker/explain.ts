import type { PinDetail, TrackerStatus } from '@ipfs-cluster/api'
import { Time } from '@ipfs-cluster/api'
import type { Operation } from './queue/operation.ts'
import type { Outage } from './queue/outage-breaker.ts'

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
}

/** Explains the state of an operation. */
export function operationDetail(operation: Operation, circumstances: OperationContext): PinDetail {
  const { phase, blocks, progressAt, error } = operation
  const { place, waiting, retryIn, now } = circumstances
  const isRetained = operation.retainedAt !== undefined
  const isWaiting = phase === 'queued' && !isRetained
  return {
    reason: isRetained
      ? `retained until the allocated peers have confirmed their replicas: ${error}`
      : REASONS[phase](operation, circumstances),
    queuePlace: isWaiting ? place : 0,
    queueLength: isWaiting ? waiting : 0,
    blocks,
    lastProgress: progressAt,
    lastError: isRetained ? '' : error,
    nextTry: phase === 'error' ? later(now, retryIn) : Time.ZERO
  }
}

/** Explains the state of an item without an operation. */
export function settledDetail(status: TrackerStatus, error: string): PinDetail {
  return {
    reason: SETTLED_REASONS[status] ?? 'its status is unknown',
    queuePlace: 0,
    queueLength: 0,
    blocks: 0,
    lastProgress: Time.ZERO,
    lastError: error,
    nextTry: Time.ZERO
  }
}

const SETTLED_REASONS: Readonly<Partial<Record<TrackerStatus, string>>> = {
  pinned: 'the IPFS node of this peer holds it',
  remote: 'it is allocated to other peers',
  sharded: 'its shards are pinned, each on its own',
  unpinned: 'it is not in the pinset',
  pin_queued: 'this peer has just started and will pin it soon',
  unexpectedly_unpinned: 'the IPFS node of this peer does not hold it, though it should: the next recover pins it',
  cluster_error: 'the IPFS node of this peer is unavailable'
}

const REASONS: Readonly<Record<Operation['phase'], (operation: Operation, circumstances: OperationContext) => string>> =
  {
    queued(operation, { outage, place, waiting }) {
      const where = place === 0 ? `one of ${waiting} that wait` : `number ${place} of ${waiting} that wait`
      if (outage !== undefined)
        return `the IPFS node has been unavailable since ${outage.since.toString()}; ${where} until it is back`
      if (operation.preemptions > 0) return `no block came for a while, so others go first; ${where}`
      return where
    },
    running({ kind, blocks, progressAt, since }, { now, stall }) {
      if (kind === 'remote') return 'it is allocated to other peers; checking whether this one has to release it'
      if (kind !== 'pin') return 'the IPFS node is unpinning it'
      if (stall !== undefined)
        return `no block has come for ${seconds(progressAt.isZero ? since : progressAt, now)} s: ${stall}`
      if (progressAt.isZero) {
        return `no block has come for ${seconds(since, now)} s: the IPFS node may not find any peer with the content`
      }
      return `${blocks} blocks so far, the last ${seconds(progressAt, now)} s ago`
    },
    error({ attempts }, { retryIn }) {
      const tries = attempts === 1 ? 'failed once' : `failed ${attempts} times`
      return `${tries}; next retry in ${Math.ceil(retryIn / 1000)} s, or at once by a recover`
    }
  }

function seconds(from: Time, to: Time): number {
  return Math.max(0, Math.round((to.toMilliseconds() - from.toMilliseconds()) / 1000))
}

function later(time: Time, milliseconds: number): Time {
  return Time.fromUnixNanoseconds(time.toUnixNanoseconds() + BigInt(Math.round(milliseconds)) * 1_000_000n)
}
