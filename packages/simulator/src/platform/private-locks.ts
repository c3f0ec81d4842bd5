import type { Mortice, Release } from 'mortice'

/**
 * Stands in for `mortice`, whose locks are global by name. The libp2p peer stores of all simulated peers would share
 * them, and a killed peer would never release its locks. A peer store keeps its own map of locks, so it needs no names.
 */
// oxlint-disable-next-line import/no-default-export -- the replaced module has a default export
export default function privateLock(): Mortice {
  let released = Promise.resolve()
  const acquire = async (): Promise<Release> => {
    const previous = released
    const { promise, resolve } = Promise.withResolvers<void>()
    released = promise
    await previous
    return resolve
  }
  return { readLock: acquire, writeLock: acquire, finalize: () => {} }
}
