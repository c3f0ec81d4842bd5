import { controlKey, parseCid, quote, searchKey, Time } from '@ipfs-cluster/api'
import type { AllocatedPin, PeerId, Pin, PinType, Requirement } from '@ipfs-cluster/api'
import { keyOfCidText } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import type { Cluster } from '@ipfs-cluster/core'
import { creationTime, typeBitsOf } from '@ipfs-cluster/core/internal-do-not-import/state'
import type {
  CreationPlace,
  ListOptions,
  NamePredicate,
  PinState
} from '@ipfs-cluster/core/internal-do-not-import/state'
import { pinPredicate } from './pin-predicate.ts'
import type { PinFilter } from './pin-predicate.ts'

const REQUESTED = controlKey('isRequested')
const UNNAMED = '"name":""'

/** A pin that a scan has found. */
export interface FoundPin extends CreationPlace, Pick<Pin, 'type' | 'maxDepth'> {
  /** Returns the fields that determine the replicas of the pin. */
  readonly placed: () => AllocatedPin & Requirement
}

/** Members of the line of a pin that a scan needs. */
interface PinJson {
  readonly cid: string
  readonly type: PinType
  readonly name: string
  readonly metadata: Readonly<Record<string, string>> | null
  readonly allocations: readonly PeerId[]
  readonly replication_factor_min: number
  readonly max_depth: number
  readonly timestamp: string
}

/**
 * Scans the whole pinset for matching pins, because names and metadata are not indexed. Yields batches in key order. A
 * substring search rules out most pins before they are parsed. Damaged pins match nothing.
 *
 * @param cluster - if given, a pin that is unnamed, or that only users and aliases own, also matches the names that its
 *   owners gave it, and the names of its aliases
 */
export async function* scan(
  state: Pick<PinState, 'listLines'>,
  filter: PinFilter,
  { types = 0, ...options }: ListOptions,
  cluster?: Pick<Cluster, 'mayHaveOwners' | 'owners'>
): AsyncGenerator<readonly FoundPin[], void, undefined> {
  const matches = pinPredicate(filter)
  const required = requiredText(filter)
  const ignoresCase = filter.name !== '' && filter.match.startsWith('i')
  const searchesOwners = filter.name !== '' && cluster?.mayHaveOwners() === true
  const needsOwners = (text: string | Buffer): boolean =>
    searchesOwners && (text.includes(REQUESTED) || text.includes(UNNAMED))
  const mayMatch: NamePredicate = (names) =>
    needsOwners(names) || (ignoresCase ? searchKey(names.toString()).includes(required) : names.includes(required))
  for await (const lines of state.listLines({ ...options, ...(required !== '' && { mayMatch }) })) {
    const text = lines.bytes.toString()
    lines.release()
    const found: FoundPin[] = []
    const hasOwners = needsOwners(text)
    const candidates =
      filter.cidPrefix === undefined
        ? linesWith(hasOwners ? '' : required, text, ignoresCase)
        : linesWith(filter.cidPrefix, text, false)
    const pins = Array.from(candidates, (line) => JSON.parse(line) as PinJson)
    const ownerNames = hasOwners && cluster !== undefined ? await namesOfOwners(cluster, pins) : undefined
    for (const pin of pins) {
      const { cid, type, name, metadata, allocations, max_depth: maxDepth, timestamp } = pin
      if (types !== 0 && (typeBitsOf({ type, maxDepth }) & types) === 0) continue
      if (!cid.startsWith(filter.cidPrefix ?? '')) continue
      if (filter.peer !== undefined && allocations.length > 0 && !allocations.includes(filter.peer)) continue
      const key = keyOfCidText(cid)
      const created = creationTime(key, Time.parse(timestamp)).toMilliseconds()
      const entries = new Map(Object.entries(metadata ?? {}))
      const names = [name, ...(ownerNames?.get(cid) ?? [])]
      if (names.some((each) => matches({ name: each, metadata: entries }, created))) {
        found.push({ key, created, type, maxDepth, placed: () => placedPin(pin) })
      }
    }
    if (found.length > 0) yield found
  }
}

function placedPin({ cid, metadata, allocations, replication_factor_min: min }: PinJson): AllocatedPin & Requirement {
  return { cid: parseCid(cid), metadata, allocations, replicationFactorMin: min }
}

async function namesOfOwners(
  cluster: Pick<Cluster, 'owners'>,
  pins: readonly PinJson[]
): Promise<Map<string, string[]>> {
  const cids = pins
    .filter(({ name, metadata }) => name === '' || metadata?.[REQUESTED] !== undefined)
    .map(({ cid }) => cid)
  const owners = await cluster.owners(cids.map((cid) => parseCid(cid)))
  return new Map(cids.map((cid, i) => [cid, owners[i]?.flatMap(({ name, alias }) => [name, alias]) ?? []]))
}

/** Text that the line of each matching pin contains, in {@link searchKey} if case does not matter. */
function requiredText({ name, match, metadata }: PinFilter): string {
  switch (name === '' ? undefined : match) {
    case 'exact':
      return `"name":${quote(name)}`
    case 'iexact':
      return `"name":${quote(searchKey(name))}`
    case 'partial':
      return quote(name).slice(1, -1)
    case 'ipartial':
      return quote(searchKey(name)).slice(1, -1)
    case undefined: {
      const [entry] = metadata
      return entry === undefined ? '' : entry.map(quote).join(':')
    }
  }
}

/** The lines that contain a text, and possibly others. */
function* linesWith(required: string, text: string, ignoresCase: boolean): Generator<string, void, undefined> {
  const lower = ignoresCase ? searchKey(text) : text
  // A few characters change their length in a search key. The positions then differ, so every line must be examined.
  const isAligned = !ignoresCase || (lower.length === text.length && text.normalize() === text)
  const [searched, wanted] = isAligned ? [lower, required] : [text, '']
  let end = 0
  while (end < text.length) {
    const at = searched.indexOf(wanted, end)
    if (at === -1) return
    end = text.indexOf('\n', at) + 1
    yield text.slice(text.lastIndexOf('\n', at) + 1, end)
  }
}
