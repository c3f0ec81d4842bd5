import { cidToText, POLICY_KEY, REPLICATION_STATES, searchKey } from '@ipfs-cluster/api'
import type { GlobalPinInfo } from '@ipfs-cluster/api'
import type { Page, PageOptions } from '@ipfs-cluster/client'
import { PAGE_SIZE } from '../../components/lists/pages.tsx'
import { take } from '../../logic/take.ts'
import { client } from '../../state/api.ts'
import { loadFailures } from '../../state/failures.ts'

export const FILTERS = ['search', 'state', 'peer', 'owner', 'policy'] as const
export type Filters = Readonly<Record<(typeof FILTERS)[number], string>>

/** A text that can be the start of a CID, as a link or a table shows it. */
const CID_START = /^(?:\/ipfs\/|ipfs:\/\/)?(ba[a-z2-7]{3,}|Qm[1-9A-HJ-NP-Za-km-z]{2,})…?$/

/** A page of statuses. */
export interface PinPage extends Page<GlobalPinInfo> {
  /** The options that select the same pins from the allocations. Undefined for the failed pins. */
  readonly options?: PageOptions
}

/** Shards have their own peers and states, so these filters include them. */
export function hidesShards({ state, peer }: Filters): boolean {
  return state === '' && peer === ''
}

interface PageRequest {
  readonly cursor: string
  readonly signal: AbortSignal
  /** See `FailureOptions.isQuick`. */
  readonly isQuick?: boolean
}

/** Loads a page. A search that looks like the start of a CID matches the names if no CID starts with it. */
export async function loadPins(filters: Filters, request: PageRequest): Promise<PinPage> {
  const { cursor, signal } = request
  const options = pageOptionsOf(filters)
  const cidPrefix = CID_START.exec(filters.search)?.[1]
  if (filters.state === 'failed') return loadFailedPage({ ...options, ...(cidPrefix && { cidPrefix }) }, request)
  const load = async (selection: PageOptions): Promise<PinPage> => {
    const paged = { ...selection, ...(cursor !== '' && { cursor }) }
    return {
      ...(await client.value.statusPage(0, { signal, ...paged, hideShards: hidesShards(filters) })),
      options: paged
    }
  }
  if (cidPrefix === undefined) return load(options)
  const page = await load({ ...pageOptionsOf({ ...filters, search: '' }), cidPrefix })
  return page.items.length > 0 ? page : load(options)
}

/**
 * Loads failed pins, which are few, so the page selects among them itself. Their cursor is a position. A listing by
 * status includes only the peers that failed, so a second request loads the complete statuses.
 */
async function loadFailedPage(
  options: PageOptions,
  { cursor, signal, isQuick = false }: PageRequest
): Promise<PinPage> {
  const start = Number.parseInt(cursor) || 0
  const end = start + PAGE_SIZE
  const failures = await loadFailures(signal, { count: end + 1, isWanted: (pin) => isSelected(pin, options), isQuick })
  const cids = failures.slice(start, end).map(({ cid }) => cid)
  const items = cids.length === 0 ? [] : await take(client.value.statusOf(cids, { signal }))
  return { items, ...(failures.length > end && { next: String(end) }) }
}

function isSelected(pin: GlobalPinInfo, { name = '', cidPrefix, metadata = {}, peer }: PageOptions): boolean {
  const hasCid = cidPrefix !== undefined && cidToText(pin.cid).startsWith(cidPrefix)
  return (
    (hasCid || searchKey(pin.name).includes(searchKey(name))) &&
    Object.entries(metadata).every(([key, value]) => pin.metadata?.[key] === value) &&
    (peer === undefined || Object.hasOwn(pin.peerMap, peer))
  )
}

/** A search for `meta:key=value` matches the metadata, and any other search the names, which may contain `=`. */
function pageOptionsOf({ search, state, peer, owner, policy }: Filters): PageOptions {
  const [, key, value = ''] = /^meta:(\s*[^=\s][^=]*)=(.*\S.*)$/.exec(search) ?? []
  const replicas = REPLICATION_STATES.filter((each) => each === state)
  return {
    order: 'newest',
    limit: PAGE_SIZE,
    metadata: { ...(key !== undefined && { [key]: value }), ...(policy !== '' && { [POLICY_KEY]: policy }) },
    ...(key === undefined && search.trim() !== '' && { name: search, match: 'ipartial' }),
    ...(replicas.length > 0 && { replicas }),
    ...(peer !== '' && { peer }),
    ...(owner !== '' && { owner })
  }
}
