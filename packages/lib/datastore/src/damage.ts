import { setTimeout as delay } from 'node:timers/promises'
import { checkDirectory } from '@ipfs-cluster/leveldb-verify'
import type { CheckOptions } from '@ipfs-cluster/leveldb-verify'
import type { AbortOptions } from '@ipfs-cluster/runtime'

/** Options of {@link findDamage}. */
export interface FindDamageOptions extends AbortOptions, CheckOptions {
  /**
   * Share of the elapsed time that may be spent checking, from 0 to 1.
   *
   * @default 1
   */
  share?: number
  /** Called with the name of each intact file. */
  onIntact?(name: string): void
}

/**
 * Verifies the checksums of a LevelDB directory, which classic-level does not. The store may be open.
 *
 * @returns description of the first damaged file; undefined if all are intact
 */
export async function findDamage(location: string, options: FindDamageOptions = {}): Promise<string | undefined> {
  const { signal, share = 1 } = options
  let since = performance.now()
  for await (const { name, damage } of checkDirectory(location, options)) {
    if (damage !== undefined) return `${name}: ${damage}`
    options.onIntact?.(name)
    signal?.throwIfAborted()
    if (share < 1) await delay(((performance.now() - since) * (1 - share)) / share, undefined, { ref: false, signal })
    since = performance.now()
  }
  return undefined
}
