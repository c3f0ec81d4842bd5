import { compareText, matchesFilter, TrackerStatusBits } from '@ipfs-cluster/api'
import type { PeerId, StatusFilter } from '@ipfs-cluster/api'
import type { RpcClient } from '@ipfs-cluster/gorpc'
import { mapAhead } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { pinKey, pinKeyToCid } from '../../codec/index.ts'
import type { ListPinsOptions, PeerPin } from '../../pintracker/index.ts'
import { detailedPin, infoOf } from '../../pintracker/index.ts'
import { listsPinset } from '../../pintracker/status.ts'
import { SERVICES } from '../../rpc/services.ts'
import { EXTENSIONS } from './extensions.ts'
import { decodeListing } from './listing-messages.ts'

type Batches = AsyncIterable<readonly PeerPin[]>

/** Status requests in parallel to a peer that cannot list some pins only. */
const STATUS_CONCURRENCY = 32

/** Operations that are sorted here for a peer that lists them in no order. */
const MAX_SORTED_HERE = 10_000

export interface RemoteListingComponents {
  peer: PeerId
  rpc: RpcClient
  /** Client for the methods that Go peers do not have. Absent for a Go peer. */
  extensions?: RpcClient | undefined
}

/** Lists pins of another peer, sorted by key, as well as the peer supports it. */
export async function* listRemote(
  components: RemoteListingComponents,
  filter: StatusFilter,
  { keys, withPins = false, signal }: ListPinsOptions
): AsyncGenerator<readonly PeerPin[], void, undefined> {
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
): AsyncGenerator<readonly PeerPin[], void, undefined> {
  for await (const infos of rpc.streamBatches(peer, SERVICES.PinTracker.StatusAll, [filter], options)) {
    yield infos.map((info) => detailedPin(pinKey(info.cid), { ...info, peer }))
  }
}

/** Requests the status of each pin by itself. */
async function* listOneByOne(
  { peer, rpc }: RemoteListingComponents,
  filter: StatusFilter,
  keys: readonly string[],
  options: AbortOptions
): AsyncGenerator<readonly PeerPin[], void, undefined> {
  async function* each(): AsyncGenerator<string, void, undefined> {
    yield* keys
  }
  const pins = mapAhead(each(), STATUS_CONCURRENCY, async (key) => {
    const cid = pinKeyToCid(key)
    return detailedPin(key, { ...(await rpc.call(peer, SERVICES.PinTracker.Status, cid, options)), cid, peer })
  })
  for await (const pin of pins) {
    const { status } = infoOf(pin)
    if (status !== 'unpinned' && matchesFilter(status, filter)) yield [pin]
  }
}

/**
 * Go peers list operations in no order. A few are sorted here. A peer with many is asked for its pinset, which is sorted,
 * but lacks unpins of CIDs that are not in it any more.
 *
 * @param list - lists the pins that match a filter
 */
async function* listSorted(
  list: (filter: StatusFilter) => Batches,
  filter: StatusFilter
): AsyncGenerator<readonly PeerPin[], void, undefined> {
  if (listsPinset(filter)) {
    yield* list(filter)
    return
  }
  const operations: PeerPin[] = []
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
