import type { Datastore, Write } from '@ipfs-cluster/datastore'
import type { BlockId } from '../blocks/block-id.ts'
import type { Heads } from './heads.ts'
import type { CrdtKeys } from './keys.ts'
import type { SetIndex } from './set-index.ts'
import { storedEntries } from './stored-entries.ts'

/** Size of the set, and the state of the DAG for which it was counted. */
interface Summary {
  /** {@link SetIndex.version} */
  readonly index: number
  readonly size: number
  readonly heads: readonly BlockId[]
  /**
   * Present if this replica has made all changes below these heads. A program that does not know the member drops it
   * with its first change, and so cannot leave a false claim.
   */
  readonly isOwn?: true
}

/** Number of indexed entries. */
export interface StoredSize {
  readonly size: number
  /** True if the entries had to be counted: the store is new, or a Go peer has changed it. */
  readonly isRecounted: boolean
  /** True if the summary proves that this replica has made all changes. */
  readonly isOwn: boolean
}

/**
 * Loads the size of the set, which is stored with every change. If it is absent, or a Go peer has changed the set since
 * (which changes the heads), the entries are counted and indexed again.
 */
export async function loadSize(
  datastore: Datastore,
  heads: Heads,
  keys: CrdtKeys,
  index: SetIndex
): Promise<StoredSize> {
  const stored = await datastore.get(keys.summary)
  const summary = stored === undefined ? undefined : parseSummary(stored)
  const isCurrent = summary?.index === index.version && summary.heads?.join() === heads.ids().join()
  if (isCurrent && summary.size !== undefined)
    return { size: summary.size, isRecounted: false, isOwn: summary.isOwn === true }
  const size = await index.rebuild(storedEntries(datastore, keys))
  await datastore.batch([writeSummary(size, heads, keys, index)])
  return { size, isRecounted: true, isOwn: false }
}

export function writeSummary(size: number, heads: Heads, keys: CrdtKeys, index: SetIndex, isOwn = false): Write {
  const summary: Summary = { index: index.version, size, heads: heads.ids(), ...(isOwn && { isOwn }) }
  return { type: 'put', key: keys.summary, value: Buffer.from(JSON.stringify(summary)) }
}

function parseSummary(bytes: Uint8Array): Partial<Summary> | undefined {
  try {
    return JSON.parse(Buffer.from(bytes).toString()) as Partial<Summary>
  } catch {
    return undefined
  }
}
