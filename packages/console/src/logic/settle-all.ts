/** Requests at a time. Browsers open only six connections, and the event stream needs one. */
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
  const errors = new Map<number, unknown>()
  const waiting = items.entries()
  const work = async (): Promise<void> => {
    for (const [index, item] of waiting) await action(item).catch((error: unknown) => errors.set(index, error))
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, work))
  return items.flatMap((item, index) => (errors.has(index) ? [{ item, error: errors.get(index) }] : []))
}
