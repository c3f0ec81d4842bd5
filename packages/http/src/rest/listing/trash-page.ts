import { cidToText, ClusterError, compareText, getInteger, getText, ownerLabel, searchKey } from '@ipfs-cluster/api'
import type { PeerId, TrashEntry } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { QueryGroup } from '../../routing/route.ts'
import { PAGING_PARAMETERS, readLimit } from './selection.ts'

/** The number of entries that a listing without a limit sorts at once. A larger trash is read several times. */
const ENTRIES_PER_PASS = 50_000

const CURSOR = /^(\d{1,12}):(\w+)$/

/** The position of an entry. It stays valid when entries are added or removed. */
interface Place {
  /** Unix seconds. */
  readonly removed: number
  readonly cid: string
}

export interface TrashSelection {
  /** A `searchKey`, or empty for all entries. */
  readonly search: string
  /** The greatest age of a removal in seconds. */
  readonly since: number
  readonly limit: number | undefined
  readonly behind: Place | undefined
}

export interface TrashPage {
  readonly entries: readonly TrashEntry[]
  /** The position of the last entry, if more follow. */
  readonly next: Place | undefined
  /** The number of selected entries on all pages. */
  readonly total: number
  readonly silent: readonly PeerId[]
}

export const trashSelection: QueryGroup<TrashSelection> = {
  parameters: [
    ...PAGING_PARAMETERS,
    {
      name: 'search',
      type: 'string',
      doc: 'Return only entries whose name, owner or CID contains this text, in any letter case'
    },
    { name: 'since', type: 'integer', doc: 'Return only entries that were removed within this many seconds' }
  ],
  read(query) {
    const since = getInteger(query, 'since', Infinity)
    if (since <= 0) throw new ClusterError('ERR_BAD_REQUEST', 'parameter since must be positive')
    const cursor = getText(query, 'cursor')
    const behind = cursor === '' ? undefined : parseTrashCursor(cursor)
    return { search: searchKey(getText(query, 'search')), since, limit: readLimit(query), behind }
  }
}

/** Scans the trash, and keeps only the newest entries behind the position. */
export async function trashPage(
  trash: Pick<Cluster['trash'], 'list'>,
  { search, since, limit = ENTRIES_PER_PASS, behind }: TrashSelection,
  { signal }: AbortOptions
): Promise<TrashPage> {
  const start = Math.floor(Date.now() / 1000) - since
  const silent: PeerId[] = []
  let kept: (Place & { entry: TrashEntry })[] = []
  let total = 0
  for await (const entry of trash.list({ signal, onSilent: (peer) => silent.push(peer) })) {
    const placed = { removed: entry.removed.seconds, cid: cidToText(entry.cid), entry }
    if (placed.removed < start || (search !== '' && !mentions(entry, search))) continue
    total++
    if (behind === undefined || newestFirst(placed, behind) > 0) kept.push(placed)
    if (kept.length > 2 * limit) kept = kept.sort(newestFirst).slice(0, limit + 1)
  }
  const page = kept.sort(newestFirst).slice(0, limit)
  return { entries: page.map(({ entry }) => entry), next: kept.length > limit ? page.at(-1) : undefined, total, silent }
}

/** Yields the entries of a page. Without a limit, those of all further pages follow. */
export async function* entriesFrom(
  first: TrashPage,
  trash: Pick<Cluster['trash'], 'list'>,
  selection: TrashSelection,
  options: AbortOptions
): AsyncGenerator<TrashEntry, void, undefined> {
  yield* first.entries
  let { next } = first
  while (selection.limit === undefined && next !== undefined) {
    const page = await trashPage(trash, { ...selection, behind: next }, options)
    // The headers are sent, so only an error can still tell the caller that entries are missing.
    const lost = page.silent.find((peer) => !first.silent.includes(peer))
    if (lost !== undefined)
      throw new ClusterError('ERR_PEER_UNREACHABLE', `peer ${lost} stopped responding, so the list is incomplete`)
    yield* page.entries
    next = page.next
  }
}

export function formatTrashCursor({ removed, cid }: Place): string {
  return `${removed}:${cid}`
}

function parseTrashCursor(text: string): Place {
  const [, removed, cid] = CURSOR.exec(text) ?? []
  if (cid === undefined) throw new ClusterError('ERR_BAD_REQUEST', 'parameter cursor invalid')
  return { removed: Number(removed), cid }
}

function newestFirst(a: Place, b: Place): number {
  return b.removed - a.removed || compareText(a.cid, b.cid)
}

function mentions({ cid, name, owners }: TrashEntry, search: string): boolean {
  const texts = [name, cidToText(cid), ...owners.flatMap((owner) => [owner.name, ownerLabel(owner)])]
  return texts.some((text) => searchKey(text).includes(search))
}
