import { setTimeout as sleep } from 'node:timers/promises'
import { cidToText, parseCid, TrackerStatusBits } from '@ipfs-cluster/api'
import type { GlobalPinInfo, StatusFilter } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { hasCode } from '@ipfs-cluster/client'
import type { ClusterClient, EventsOptions, LocalOptions } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'

/** Milliseconds between two status requests for the same pins. */
const POLL_INTERVAL = 1000
/** Milliseconds for which changes are collected, as they rarely come alone. */
const COLLECT_TIME = 200
/** Maximum number of pins per status request. */
const BATCH_SIZE = 1000
/** Maximum number of changed pins that wait in memory to be shown. */
const MAX_CHANGED = 100_000

const { pinning, unpinning, pinned, remote, unpinned, sharded } = TrackerStatusBits
/** Statuses of active operations, which are few. */
const ACTIVE = pinning | unpinning
/** Statuses that most pins have. */
const SETTLED = pinned | remote | unpinned | sharded

/** Yields the status of pins, and again after each change. Never ends. */
export async function* watchPins(
  client: ClusterClient,
  cids: readonly CID[],
  options: LocalOptions
): AsyncGenerator<GlobalPinInfo, void, void> {
  const known = new Map<string, string>()
  for (;;) {
    for await (const info of client.statusOf(cids, options)) {
      const cid = cidToText(info.cid)
      const state = stateOf(info)
      if (known.get(cid) !== state) yield info
      known.set(cid, state)
    }
    await sleep(POLL_INTERVAL)
  }
}

function stateOf({ peerMap }: GlobalPinInfo): string {
  const states = Object.entries(peerMap).map(([peer, { status, error }]) => `${peer} ${status} ${error}`)
  return states.sort().join('\n')
}

/**
 * Yields pins with active operations, then each pin that changes. Ends only with the connection.
 *
 * @param filter - only pins that have one of these statuses on some peer; 0: all. Settled ones are shown only when
 *    they change
 * @param onMissed - called when changes come faster than they can be shown
 */
export async function* watchAll(
  client: ClusterClient,
  filter: StatusFilter,
  { onMissed, ...options }: LocalOptions & { onMissed: () => void }
): AsyncGenerator<GlobalPinInfo, void, void> {
  const changes = new Changes()
  const stop = new AbortController()
  const open = Promise.withResolvers<void>()
  const subscription = subscribe(client, changes, { signal: stop.signal, onOpen: open.resolve }).finally(open.resolve)
  const first = filter === 0 ? ACTIVE : filter & ~SETTLED
  try {
    // The subscription opens before the list is read, so that no change between the two is missed.
    await open.promise
    if (!changes.hasFailed && first !== 0) yield* client.statusAll(first, options)
    for (;;) {
      const cids = await changes.take()
      if (changes.takeMissed()) onMissed()
      if (cids.length > 0) yield* select(client.statusOf(cids, options), filter)
    }
  } finally {
    stop.abort()
    await subscription
  }
}

async function subscribe(
  client: ClusterClient,
  changes: Changes,
  options: Pick<EventsOptions, 'signal' | 'onOpen'>
): Promise<void> {
  try {
    for await (const event of client.events({ types: ['pin:put', 'pin:delete', 'pin:status'], ...options })) {
      if (event.type === 'reset') changes.miss()
      else if (event.type === 'pin:put') changes.add(event.pin.cid)
      else if (event.type === 'pin:delete' || event.type === 'pin:status') changes.add(event.cid)
    }
    changes.fail(new ExitError('error : the peer closed the event stream'))
  } catch (error) {
    const isUnknown = hasCode(error, 'ERR_NO_ROUTE')
    changes.fail(
      isUnknown ? new ExitError('error : this peer does not support event streams. Specify the CIDs to watch.') : error
    )
  }
}

async function* select(
  infos: AsyncIterable<GlobalPinInfo>,
  filter: StatusFilter
): AsyncGenerator<GlobalPinInfo, void, void> {
  for await (const info of infos) {
    const isWanted = Object.values(info.peerMap).some(({ status }) => (TrackerStatusBits[status] & filter) !== 0)
    if (filter === 0 || isWanted) yield info
  }
}

/** Changed pins that are not shown yet. */
class Changes {
  readonly #cids = new Set<string>()
  #hasMissed = false
  #failure: { cause: unknown } | undefined
  #wake: (() => void) | undefined

  get hasFailed(): boolean {
    return this.#failure !== undefined
  }

  add(cid: CID): void {
    if (this.#cids.size < MAX_CHANGED) this.#cids.add(cidToText(cid))
    else this.#hasMissed = true
    this.#wake?.()
  }

  /** Marks changes as missed. */
  miss(): void {
    this.#hasMissed = true
    this.#wake?.()
  }

  /** True if changes were missed since the last call. */
  takeMissed(): boolean {
    const hasMissed = this.#hasMissed
    this.#hasMissed = false
    return hasMissed
  }

  fail(cause: unknown): void {
    this.#failure = { cause }
    this.#wake?.()
  }

  /** Waits for changes, and returns a batch of them. */
  async take(): Promise<CID[]> {
    if (this.#cids.size === 0 && !this.#hasMissed && this.#failure === undefined) {
      await new Promise<void>((resolve) => (this.#wake = resolve))
      await sleep(COLLECT_TIME)
    }
    if (this.#cids.size === 0 && this.#failure !== undefined) throw this.#failure.cause
    const texts = [...this.#cids].slice(0, BATCH_SIZE)
    for (const text of texts) this.#cids.delete(text)
    return texts.map(parseCid)
  }
}
