import { compareText, matchesFilter, TrackerStatusBits } from '@ipfs-cluster/api'
import type { PeerId, StatusFilter } from '@ipfs-cluster/api'
import type { RpcClient } from '@ipfs-cluster/gorpc'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { pMapIterable } from 'p-map'
import { pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import type { MemberEntry } from '../../tracker/index.ts'
import { detailedEntry, infoOf } from '../../tracker/index.ts'
import { listsPinset } from '../../tracker/status.ts'
import { SERVICES } from '../../network/rpc/services.ts'
import type { MemberListOptions } from '../member.ts'
import { EXTENSIONS } from './extensions.ts'
import { decodeListing } from './listing-messages.ts'

type Batches = AsyncIterable<readonly MemberEntry[]>

/** Number of parallel status requests to a peer that cannot list selected pins. */
const STATUS_CONCURRENCY = 32

/** Maximum number of operations that are sorted here for a peer that lists them in no order. */
const MAX_SORTED_HERE = 10_000

export interface RemoteListingComponents {
  peer: PeerId
  rpc: RpcClient
  /** Client for the methods that Go peers do not support. Absent for a Go peer. */
  extensions?: RpcClient | undefined
}

/** Lists pins of another peer, sorted by key, as well as the peer supports it. */
export async function* listRemote(
  components: RemoteListingComponents,
  filter: StatusFilter,
  { keys, withPins = false, signal }: MemberListOptions
): AsyncGenerator<readonly MemberEntry[], void, undefined> {
  if (keys?.length === 0) return
  const { peer, extensions } = components
  const options = signal === undefined ? {} : { signal }
  if (extensions !== undefined) {
    const query = { filter, keys: keys ?? [], withPins }
    yield* decodeListing(peer, extensions.stream(peer, EXTENSIONS.PinTracker.Select, [query], options))
  } else if (keys !== undefined) yield* listOneByOne(components, filter, keys, options)
  else yield* listSorted((each) => listAll(components, each, options), filter)
}

/** Lists the pins of a Go peer. They are attributed to the peer of the connection, whichever peer they name. */
async function* listAll(
  { peer, rpc }: RemoteListingComponents,
  filter: StatusFilter,
  options: AbortOptions
): AsyncGenerator<readonly MemberEntry[], void, undefined> {
  for await (const infos of rpc.streamBatches(peer, SERVICES.PinTracker.StatusAll, [filter], options)) {
    yield infos.map((info) => detailedEntry(pinKey(info.cid), { ...info, peer }))
  }
}

/** Requests the status of each pin by itself. */
async function* listOneByOne(
  { peer, rpc }: RemoteListingComponents,
  filter: StatusFilter,
  keys: readonly string[],
  options: AbortOptions
): AsyncGenerator<readonly MemberEntry[], void, undefined> {
  const request = async (key: string): Promise<MemberEntry> => {
    const cid = pinKeyToCid(key)
    return detailedEntry(key, { ...(await rpc.call(peer, SERVICES.PinTracker.Status, cid, options)), cid, peer })
  }
  const entries = pMapIterable(keys, request, { concurrency: STATUS_CONCURRENCY })
  for await (const entry of entries) {
    const { status } = infoOf(entry)
    if (status !== 'unpinned' && matchesFilter(status, filter)) yield [entry]
  }
}

/**
 * Lists the pins of a Go peer in key order. Go peers list operations in no order, so a few operations are sorted here.
 * A peer with many operations is asked for its pinset, which is sorted, but lacks unpins of CIDs that are not in it any
 * more.
 *
 * @param list - lists the pins that match a filter
 */
async function* listSorted(
  list: (filter: StatusFilter) => Batches,
  filter: StatusFilter
): AsyncGenerator<readonly MemberEntry[], void, undefined> {
  if (listsPinset(filter)) {
    yield* list(filter)
    return
  }
  const operations: MemberEntry[] = []
  for await (const batch of list(filter)) {
    operations.push(...batch)
    if (operations.length > MAX_SORTED_HERE) break
  }
  if (operations.length <= MAX_SORTED_HERE) {
    yield operations.sort((a, b) => compareText(a.key, b.key))
    return
  }
  for await (const batch of list(filter | TrackerStatusBits.sharded)) {
    yield batch.filter(({ peers: [status] }) => status.info !== undefined && status.info.status !== 'sharded')
  }
}
