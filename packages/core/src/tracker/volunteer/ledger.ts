import { hash } from 'node:crypto'
import { ClusterError, emptyPin, isDefined, parseCid } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import type { Write } from '@ipfs-cluster/datastore'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { IpfsConnector } from '../../ipfs/interface.ts'
import { ledgerPrefix } from '../../state/index.ts'
import type { ShareComponents } from './interface.ts'

const PREFIX = ledgerPrefix('volunteer')
const HEADER_KEY = `${PREFIX}header`
const SKIPPED_PREFIX = `${PREFIX}skipped/`
const PINS_PREFIX = `${PREFIX}pins/`

/** Hexadecimal digits of a rank. A double represents 48 bits exactly. */
const RANK_DIGITS = 12

/** Number of entries that are read at once in rank order. Most readers need only the first entry. */
const PAGE_SIZE = 16

const PIN_NAME_PREFIX = 'ipfs-cluster-follow'

/** Name of the pins of a follower in Kubo. If a user of the node pins the same CID, Kubo replaces the name. */
export function pinNameOf(follower: PeerId): string {
  return `${PIN_NAME_PREFIX} ${follower}`
}

/**
 * `shared`: the pin is allocated to every peer, and can be evicted. `allocated`: the cluster relies on this replica.
 */
export type ReplicaKind = 'shared' | 'allocated'

/** A pin that this peer has created on its IPFS node, or is about to create. */
export interface LedgerEntry {
  readonly cid: string
  readonly kind: ReplicaKind
  /** Size of the DAG. Absent until the content is pinned. */
  readonly bytes?: number | undefined
  /** True if the replica has ever been `allocated`, so it may be the last one. */
  readonly needsSafeRelease: boolean
  /** True if a user of the node had pinned the CID directly. A recursive pin replaces that pin. */
  readonly replacesDirect?: boolean | undefined
  /** True if the node has stored the name of {@link pinNameOf}. */
  readonly isNamed?: boolean | undefined
}

interface Header {
  /** The peer ID at the first run. Keys contain ranks, which must survive a change of the identity. */
  readonly salt: string
  /** Pins with a lower rank are in the share. From 0 to 1. */
  readonly threshold: number
  /** True once the pins from before the first budget have entries. */
  readonly isImported: boolean
}

/** The persistent state of a volunteer. Entries stay on disk, sorted by rank. Callers must serialize their writes. */
export class ShareLedger {
  readonly #datastore: ShareComponents['datastore']
  readonly #skipped = new Map<string, number>()
  #header: Header
  #bytes = { shared: 0, allocated: 0 }
  #pinned = 0

  constructor(datastore: ShareComponents['datastore'], peerId: PeerId) {
    this.#datastore = datastore
    this.#header = { salt: peerId, threshold: 0, isImported: false }
  }

  get header(): Header {
    return this.#header
  }

  get bytes(): Readonly<Record<ReplicaKind, number>> {
    return this.#bytes
  }

  /** Number of entries whose content is pinned. */
  get pinned(): number {
    return this.#pinned
  }

  /** CIDs that did not fit, each with its expected size in bytes, or a lower bound. */
  get skipped(): ReadonlyMap<string, number> {
    return this.#skipped
  }

  /** @throws ClusterError `ERR_BAD_ENCODING` if a stored value is malformed */
  async load(options?: AbortOptions): Promise<void> {
    const header = await this.#datastore.get(HEADER_KEY, options)
    if (header === undefined) await this.update({})
    else this.#header = decode(header, isHeader)
    for await (const entries of this.#datastore.entries({ prefix: SKIPPED_PREFIX }, options)) {
      for (const { key, value } of entries) this.#skipped.set(key.slice(SKIPPED_PREFIX.length), decode(value, isAmount))
    }
    this.#bytes = { shared: 0, allocated: 0 }
    this.#pinned = 0
    for await (const entry of this.entries(options)) this.#count(entry, 1)
  }

  /** Returns the position of a CID in the order of this peer, uniformly distributed in [0, 1). */
  rank(cid: string): number {
    return Number.parseInt(this.#digest(cid), 16) / 16 ** RANK_DIGITS
  }

  async update(change: Partial<Omit<Header, 'salt'>>): Promise<void> {
    const header = { ...this.#header, ...change }
    await this.#datastore.batch([put(HEADER_KEY, header)])
    this.#header = header
  }

  async skip(cid: string, bytes: number): Promise<void> {
    await this.#datastore.batch([put(SKIPPED_PREFIX + cid, bytes)])
    this.#skipped.set(cid, bytes)
  }

  async unskip(cid: string): Promise<void> {
    if (this.#skipped.delete(cid)) await this.#datastore.batch([{ type: 'del', key: SKIPPED_PREFIX + cid }])
  }

  async get(cid: string): Promise<LedgerEntry | undefined> {
    const [shared, allocated] = await this.#datastore.getMany([this.#key('shared', cid), this.#key('allocated', cid)])
    const value = shared ?? allocated
    return value && decode(value, isEntry)
  }

  /** Creates, changes or deletes an entry. */
  async replace(before: LedgerEntry | undefined, after: LedgerEntry | undefined): Promise<void> {
    const writes: Write[] = []
    if (before !== undefined) writes.push({ type: 'del', key: this.#key(before.kind, before.cid) })
    if (after !== undefined) writes.push(put(this.#key(after.kind, after.cid), after))
    // A new entry is synced. If a power failure lost it, its pin would look like one that a user of the node has made.
    await this.#datastore.batch(writes, { sync: before === undefined })
    this.#count(before, -1)
    this.#count(after, 1)
  }

  /** A snapshot of all entries. Works without {@link load}. */
  async *entries(options?: AbortOptions): AsyncGenerator<LedgerEntry, void, undefined> {
    for await (const entries of this.#datastore.entries({ prefix: PINS_PREFIX }, options)) {
      for (const { value } of entries) yield decode(value, isEntry)
    }
  }

  /** The shared entries, from the highest rank to the lowest. */
  async *evictionOrder(options?: AbortOptions): AsyncGenerator<LedgerEntry, void, undefined> {
    const range = { prefix: `${PINS_PREFIX}shared/`, reverse: true, limit: PAGE_SIZE }
    let lt: string | undefined
    do {
      const page = (await Array.fromAsync(this.#datastore.entries({ ...range, ...(lt && { lt }) }, options))).flat()
      for (const { value } of page) yield decode(value, isEntry)
      lt = page.at(-1)?.key
    } while (lt !== undefined)
  }

  #count(entry: LedgerEntry | undefined, sign: 1 | -1): void {
    if (entry?.bytes === undefined) return
    this.#bytes[entry.kind] += sign * entry.bytes
    this.#pinned += sign
  }

  #key(kind: ReplicaKind, cid: string): string {
    return `${PINS_PREFIX}${kind}/${this.#digest(cid)}/${cid}`
  }

  #digest(cid: string): string {
    return hash('sha256', `${this.#header.salt}/${cid}`).slice(0, RANK_DIGITS)
  }
}

/** Removes the pin of an entry from the IPFS node, and restores the direct pin that it replaced. */
export async function undoPin(
  ipfs: Pick<IpfsConnector, 'pin' | 'unpin' | 'pinName'>,
  entry: Pick<LedgerEntry, 'cid' | 'isNamed' | 'replacesDirect'>,
  options: AbortOptions
): Promise<void> {
  const cid = parseCid(entry.cid)
  if (entry.isNamed === true && (await ipfs.pinName?.(cid, options))?.startsWith(PIN_NAME_PREFIX) !== true) return
  await ipfs.unpin(cid, options)
  if (entry.replacesDirect === true) await ipfs.pin({ ...emptyPin(cid), mode: 'direct', maxDepth: 0 }, options)
}

function put(key: string, value: unknown): Write {
  return { type: 'put', key, value: Buffer.from(JSON.stringify(value)) }
}

/** Fails instead of using a default, because a guessed entry could release the last replica. */
function decode<T>(bytes: Uint8Array, isValid: (value: unknown) => value is T): T {
  let cause: unknown
  try {
    const value: unknown = JSON.parse(Buffer.from(bytes).toString())
    if (isValid(value)) return value
  } catch (err) {
    cause = err
  }
  throw new ClusterError(
    'ERR_BAD_ENCODING',
    'cannot read which pins count toward the storage budget: the datastore has a malformed entry. ' +
      'Check the disk, then restore the datastore from a backup or set up the follower again',
    { cause }
  )
}

function isAmount(value: unknown): value is number {
  return typeof value === 'number' && Number.isFinite(value) && value >= 0
}

function isHeader(value: unknown): value is Header {
  const { salt, threshold, isImported } = (value ?? {}) as Record<string, unknown>
  return typeof salt === 'string' && isAmount(threshold) && threshold <= 1 && typeof isImported === 'boolean'
}

/** @throws ClusterError `ERR_BAD_CID` if `cid` is a string but not a CID */
function isEntry(value: unknown): value is LedgerEntry {
  const { cid, kind, bytes = 0, needsSafeRelease, replacesDirect = false } = (value ?? {}) as Record<string, unknown>
  return (
    typeof cid === 'string' &&
    isDefined(parseCid(cid)) &&
    (kind === 'shared' || kind === 'allocated') &&
    isAmount(bytes) &&
    typeof needsSafeRelease === 'boolean' &&
    typeof replacesDirect === 'boolean'
  )
}
