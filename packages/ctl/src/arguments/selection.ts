import { REPLICATION_STATES, matchesFilter, parseByteSize, Time } from '@ipfs-cluster/api'
import type { ReplicationState, GlobalPinInfo, PinCountsInfo, StatusFilter, TrackerStatus } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { FlagValues } from '@ipfs-cluster/cli-kit'
import { batchesOf, flatten } from '@ipfs-cluster/client'
import type { ClusterClient, LocalOptions, Page, PageOptions, PinSelection } from '@ipfs-cluster/client'
import { requireExtended } from '../connection/extended.ts'
import { selectionFlags, sizeFlags } from './flags.ts'
import { readMetadata } from './parse.ts'
import { resolvePeer } from './peer-argument.ts'

/** Pins per page. */
const PAGE_SIZE = 1000

const MATCHES = ['exact', 'iexact', 'partial', 'ipartial'] as const

type SelectionValues = Partial<FlagValues<typeof selectionFlags & typeof sizeFlags>>

/** A list of pins. */
export interface Listing<T> {
  /** Returns all pins, or all of a selection that is sorted by size. */
  readonly all: (selection: PinSelection) => AsyncIterable<T>
  /** Returns a page of the selected pins. */
  readonly page: (options: PageOptions) => Promise<Page<T>>
}

/**
 * Returns the pins that the flags select.
 *
 * @throws ExitError if the peer cannot search, and for invalid values
 */
export function selectPins<T>(client: ClusterClient, values: SelectionValues, listing: Listing<T>): AsyncIterable<T> {
  return flatten(selectBatches(client, values, listing))
}

/** True if the flags select only some pins, or change their order. */
export function isSearch(values: SelectionValues): boolean {
  const { name, replicas, peer, owner, metadata, newest, largest, limit } = values
  const sizes = [values['min-size'], values['max-size']]
  return [name, replicas, peer, owner, metadata?.length, newest, largest, limit, values['cid-prefix'], ...sizes].some(
    Boolean
  )
}

/** @throws ExitError if the peer cannot search, and for invalid values */
export async function readSelection(client: ClusterClient, values: SelectionValues): Promise<PinSelection> {
  const { name = '', peer = '', owner = '', limit = 0, newest = false, largest = false } = values
  const match = MATCHES.find((word) => word === (values.match ?? 'exact'))
  if (match === undefined) throw new ExitError(`error : --match must be one of ${MATCHES.join(', ')}`)
  if (limit < 0) throw new ExitError('error : --limit must not be negative')
  const metadata = readMetadata(values.metadata ?? [])
  const replicas = readReplicas(values.replicas ?? '')
  const [minSize, maxSize] = (['min-size', 'max-size'] as const).map((flag) => readSize(flag, values[flag]))
  if ((minSize ?? 0) > (maxSize ?? Infinity)) throw new ExitError('error : --min-size must not exceed --max-size')
  if (isSearch(values)) await requireExtended(client, 'search the pinset')
  return {
    ...(name !== '' && { name, match }),
    ...(values['cid-prefix'] && { cidPrefix: values['cid-prefix'] }),
    metadata,
    ...(replicas.length > 0 && { replicas }),
    ...(peer !== '' && { peer: await resolvePeer(client, peer) }),
    ...(owner !== '' && { owner }),
    ...(minSize !== undefined && { minSize }),
    ...(maxSize !== undefined && { maxSize }),
    ...(newest && { order: 'newest' as const }),
    ...(largest && { order: 'largest' as const })
  }
}

function readSize(flag: string, text = ''): number | undefined {
  try {
    return text === '' ? undefined : parseByteSize(text)
  } catch {
    throw new ExitError(`error : --${flag} must be a size, such as 500MB or 2GiB`)
  }
}

async function* selectBatches<T>(
  client: ClusterClient,
  values: SelectionValues,
  { all, page }: Listing<T>
): AsyncGenerator<readonly T[], void, void> {
  const { limit = 0, largest = false } = values
  const selection = await readSelection(client, values)
  // Each page by size would scan the pinset.
  if (!isSearch(values) || (largest && limit === 0)) {
    yield* batchesOf(all(selection))
    return
  }
  let left = limit === 0 ? Infinity : limit
  let cursor: string | undefined
  do {
    const { items, next } = await page({
      ...selection,
      limit: Math.min(PAGE_SIZE, left),
      ...(cursor !== undefined && { cursor })
    })
    yield items
    left -= items.length
    cursor = next
  } while (cursor !== undefined && left > 0)
}

function readReplicas(text: string): ReplicationState[] {
  const words = text === '' ? [] : text.split(',')
  const states = REPLICATION_STATES.filter((state) => words.includes(state))
  if (states.length === new Set(words).size) return states
  throw new ExitError(`error : --replicas must be one or more of ${REPLICATION_STATES.join(', ')}`)
}

/** Statuses of the pins with a name, or of all pins if it is empty. */
export function selectStatuses(
  client: ClusterClient,
  filter: StatusFilter,
  { name, ...options }: LocalOptions & { name: string }
): AsyncIterable<GlobalPinInfo> {
  return selectPins(
    client,
    { name },
    {
      all: () => client.statusAll(filter, { ...options, lazyCids: true }),
      page: (page) => client.statusPage(filter, { ...options, ...page })
    }
  )
}

/** Counts the selected pins on the contacted peer by status. */
export async function countStatuses(client: ClusterClient, filter: StatusFilter, name: string): Promise<PinCountsInfo> {
  if (name === '' && (await client.isExtended())) {
    const counts = await client.pinCounts()
    const wanted = Object.entries(counts.statuses).filter(([status]) => matchesFilter(status as TrackerStatus, filter))
    return { ...counts, statuses: Object.fromEntries(wanted) }
  }
  const counts: PinCountsInfo = { peer: '', statuses: {}, comparedAt: Time.now() }
  for await (const { peerMap } of selectStatuses(client, filter, { local: true, name })) {
    for (const [peer, { status }] of Object.entries(peerMap)) {
      counts.peer = peer
      counts.statuses[status] = (counts.statuses[status] ?? 0) + 1
    }
  }
  return counts
}

/** @throws ExitError if there are flags that select pins, which would be ignored */
export function refuseSelection(given: ReadonlySet<string>, other: string): void {
  const flag = Object.keys({ ...selectionFlags, ...sizeFlags }).find((name) => given.has(name))
  if (flag !== undefined) throw new ExitError(`error : --${flag} cannot be combined with ${other}`)
}

export async function countPins(items: AsyncIterable<unknown>): Promise<number> {
  let count = 0
  for await (const batch of batchesOf(items)) count += batch.length
  return count
}
