import { setTimeout as sleep } from 'node:timers/promises'
import { ClusterError, labelsSize } from '@ipfs-cluster/api'
import { RateLimiter } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { AdmissionCheck, Change } from './admission/index.ts'

/**
 * The rate limits per user. `maxDelay` is in milliseconds. For `requests`, it is long enough that a concurrent batch
 * slows down instead of failing.
 */
const RATES = {
  account: { name: 'new tokens, sessions and keys', burst: 200, perSecond: 1, maxDelay: 0 },
  requests: { name: 'changes to pins', burst: 10_000, perSecond: 50, maxDelay: 30_000 },
  paths: { name: 'path segments to resolve', burst: 200, perSecond: 1, maxDelay: 0 },
  blocks: { name: 'queries for blocks', burst: 100_000, perSecond: 2000, maxDelay: 30_000 }
} as const

type Activity = keyof typeof RATES

const ACCOUNT_CHANGES = new Set<Change['kind']>(['create-token', 'create-session', 'set-public-keys'])
const REQUEST_CHANGES = new Set<Change['kind']>([
  'pin',
  'change-pin',
  'unpin',
  'restore',
  'recover',
  'edit-alias',
  'publish-alias',
  'share-alias',
  'unshare-alias'
])

/** Bytes of labels that count as one more change, because the history of the records keeps each version. */
const BYTES_PER_CHANGE = 1024

/** Limits the work of each user that no quota covers: the history of the records, the blocks along paths, and queries for blocks. */
export class UserRates {
  readonly #limiters: Partial<Record<Activity, RateLimiter<string>>> = {}

  /**
   * Applies the rate limits to a change. Revocations always pass. An upload calls {@link consume} itself, because it
   * can have many roots.
   */
  readonly check: AdmissionCheck = (change, { role, user = '', token }, options) => {
    if (role === 'user' && REQUEST_CHANGES.has(change.kind))
      return this.consume('requests', user, change.kind === 'pin' ? changesFor(change.options) : 1, options)
    const isOwnAccount = 'user' in change && change.user === token?.user
    return isOwnAccount && ACCOUNT_CHANGES.has(change.kind) ? this.consume('account', user, 1, options) : undefined
  }

  /** Waits until the rate of a user allows some units. @throws ClusterError `ERR_RATE_LIMIT` if that takes too long */
  async consume(activity: Activity, user: string, units: number, { signal }: AbortOptions = {}): Promise<void> {
    const rate = RATES[activity]
    const limiter = (this.#limiters[activity] ??= new RateLimiter(rate, () => performance.now()))
    const delay = limiter.reserve(user, units, rate.maxDelay)
    if (delay === undefined) {
      throw new ClusterError(
        'ERR_RATE_LIMIT',
        `too many ${rate.name}: the limit is ${rate.perSecond} per second for each user. Retry later`
      )
    }
    if (delay > 0) await sleep(delay, undefined, { signal })
  }
}

/**
 * Returns the units of `requests` that writing a pin request costs. The cost is capped, because oversized labels are
 * refused.
 */
export function changesFor(labels: Parameters<typeof labelsSize>[0]): number {
  return Math.min(1 + Math.floor(labelsSize(labels) / BYTES_PER_CHANGE), 16)
}
