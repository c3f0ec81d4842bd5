import { ClusterError } from '@ipfs-cluster/api'
import type { GlobalPinInfo } from '@ipfs-cluster/api'
import { statusEntryOf } from '@ipfs-cluster/core/internal-do-not-import/peer'
import type { StatusEntry } from '@ipfs-cluster/core'
import { pinKeyToCid } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import type { StoredPin } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { CID } from 'multiformats/cid'
import type { Reply } from '../../reply/reply.ts'
import { pageLines } from './page-lines.ts'
import { listSelected, readPage } from './page.ts'
import type { PinSource } from './page.ts'
import { MAX_LIMIT } from './selection.ts'
import type { Selection } from './selection.ts'
import { statusLines } from './status-lines.ts'

/** Milliseconds for which a search collects pins before their statuses are requested. */
const MAX_DELAY = 100

/** Lists the statuses of the pins with the given keys, which must be sorted. */
type ListStatuses = (keys: readonly string[]) => AsyncIterable<readonly StatusEntry[]>

export interface StatusSources {
  list: ListStatuses
  /** Status of one pin, which may be damaged. */
  fetch: (cid: CID) => Promise<GlobalPinInfo>
}

/** Responds with the statuses of a page, or of all matching pins. Each peer is queried once for up to 1000 pins. */
export async function selectedStatuses(
  source: PinSource,
  selected: Selection,
  statuses: StatusSources,
  signal: AbortSignal
): Promise<Reply> {
  const list: ListStatuses = (keys) => withDamaged(statuses.list(keys), statuses)
  const options = { types: selected.types ?? 0, signal }
  const { limit, order } = selected
  if (limit === undefined) {
    if (order !== 'key') throw new ClusterError('ERR_BAD_REQUEST', `order=${order} requires a limit`)
    return pageLines(statusLines(listGroups(groupKeys(listSelected(source, selected, options)), list)), undefined)
  }
  const { pins, next } = await readPage(source, selected, limit, options)
  const keys = pins.map(({ key }) => key)
  return pageLines(statusLines(order === 'key' ? list(keys) : listInOrder(keys, list)), next)
}

/** Includes damaged pins with the reason, so that an operator can find them in the listing. */
async function* withDamaged(
  batches: AsyncIterable<readonly StatusEntry[]>,
  { fetch }: StatusSources
): AsyncGenerator<readonly StatusEntry[], void, undefined> {
  for await (const batch of batches) {
    if (batch.every(isReadable)) yield batch
    else
      yield Promise.all(
        batch.map(async (pin) => (isReadable(pin) ? pin : statusEntryOf(await fetch(pinKeyToCid(pin.key)))))
      )
  }
}

function isReadable({ pin }: StatusEntry): boolean {
  return pin?.isDamaged !== true
}

async function* listGroups(groups: AsyncIterable<readonly string[]>, list: ListStatuses): ReturnType<typeof list> {
  for await (const keys of groups) yield* list(keys)
}

/** Groups the keys of found pins, without delaying the first ones of a long search. */
async function* groupKeys(
  batches: AsyncIterable<readonly StoredPin[]>
): AsyncGenerator<readonly string[], void, undefined> {
  let keys: string[] = []
  let since = performance.now()
  for await (const batch of batches) {
    if (keys.length === 0) since = performance.now()
    for (const { key } of batch) keys.push(key)
    if (keys.length === 0 || (keys.length < MAX_LIMIT && performance.now() - since < MAX_DELAY)) continue
    yield keys
    keys = []
  }
  if (keys.length > 0) yield keys
}

/** Lists the statuses of a page in the order of the page. */
async function* listInOrder(keys: readonly string[], list: ListStatuses): ReturnType<typeof list> {
  const pins = new Map<string, StatusEntry>()
  for await (const batch of list(keys.toSorted())) for (const pin of batch) pins.set(pin.key, pin)
  yield keys.flatMap((key) => pins.get(key) ?? [])
}
