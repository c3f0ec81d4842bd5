import pMap, { pMapSkip } from 'p-map'

/** The number of concurrent requests. Browsers open only six connections, and the event stream needs one. */
const CONCURRENCY = 4

/** An item whose action has failed. */
export interface Rejection<T> {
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
