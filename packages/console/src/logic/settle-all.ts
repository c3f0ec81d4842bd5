import { hasCode } from '@ipfs-cluster/client'
import pMap, { pMapSkip } from 'p-map'
import { counted, formatCount } from './format.ts'
import { messageOf } from './message.ts'

/** The number of concurrent requests. Browsers open only six connections, and the event stream needs one. */
const CONCURRENCY = 4

/** An item whose action has failed. */
interface Rejection<T> {
  readonly item: T
  readonly error: unknown
}

/** Runs an action for every item, even if some fail. Returns the failures in the order of the items. */
export async function settleAll<T>(
  items: readonly T[],
  action: (item: T) => Promise<unknown>
): Promise<Rejection<T>[]> {
  const attempt = (item: T): Promise<Rejection<T> | typeof pMapSkip> =>
    action(item).then(
      () => pMapSkip,
      (error: unknown) => ({ item, error })
    )
  return pMap(items, attempt, { concurrency: CONCURRENCY })
}

/** Like {@link settleAll}, for pins. @throws Error with the number of failures, and the reason for the first */
export async function settleOrThrow<T>(pins: readonly T[], action: (pin: T) => Promise<unknown>): Promise<void> {
  const failures = await settleAll(pins, action)
  const [first] = failures
  if (first === undefined) return
  // An expired session must reach the caller as such.
  if (pins.length === 1 || hasCode(first.error, 'ERR_UNAUTHORIZED')) throw first.error
  throw new Error(
    `The action failed for ${formatCount(failures.length)} of ${counted(pins.length, 'pin')}. ${messageOf(first.error)}`
  )
}
