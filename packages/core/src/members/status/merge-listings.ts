import type { PeerId } from '@ipfs-cluster/api'
import { compareText, LATE_FOLLOWER } from '@ipfs-cluster/api'
import type { WaitBudget } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pinKeyToCid } from '../../state/codec/index.ts'
import type { MemberEntry, PeerStatus, SettledStatus, StatusEntry } from '../../tracker/index.ts'
import { infoOf } from '../../tracker/index.ts'
import { byPlacement } from '../../state/index.ts'
import type { PinView } from '../../state/interface.ts'
import { KeyCursor } from './key-cursor.ts'
import { claimedStatus, clip, clipAddresses } from '../member-claims.ts'
import { completeEntries, peerOf } from './complete-entries.ts'
import type { CompleteEntriesInit } from './complete-entries.ts'
import { timeoutError } from '../untrusted-member.ts'

/** Maximum number of pins in a batch. */
const BATCH_SIZE = 256

export interface MergeListingsInit extends CompleteEntriesInit {
  /** The listing of each member. */
  listings: ReadonlyMap<PeerId, AsyncIterable<readonly MemberEntry[]>>
  /**
   * Called when the listing of a member fails. Returns true if the following pins should show the failure; an error
   * that it throws ends the listing.
   */
  onFailure(peer: PeerId, err: unknown): boolean
  /**
   * The pinset after a key. Read once a member has failed, because only that member may have reported some of the pins.
   * If absent, such pins are omitted.
   */
  expected?(after: string | undefined): AsyncIterable<readonly PinView[]>
  /** True if a pin is allocated to that peer. */
  isExpectedOn(pin: PinView, peer: PeerId): boolean
  /** True for a failure that is reported with one pin only, apart from those that name the peer. @default none is */
  isLate?(peer: PeerId, err: unknown): boolean
  /**
   * The status of a pin that a failed member does not store, if the failure leaves it in no doubt; empty if the filter
   * excludes that status. Otherwise undefined, and the pin shows the failure.
   */
  unaffected?(pin: PinView, peer: PeerId, err: unknown): PeerStatus[] | undefined
  untrusted?: UntrustedListings | undefined
}

/** Members that only add their status to the pins of this peer, and delay the listing for a limited time. */
export interface UntrustedListings {
  peers: ReadonlySet<PeerId>
  /** Time to wait for the untrusted members after the trusted members have sent their next batch. */
  budget: WaitBudget
  /** Milliseconds that each pin of a trusted member adds to the budget. */
  timePerPin: number
}

/**
 * Merges the listings of several members, each sorted by key, with at most one batch of each in memory. If a member
 * fails, the pins that follow have the status `cluster_error` on it.
 */
export async function* mergeListings(init: MergeListingsInit): AsyncGenerator<readonly StatusEntry[], void, undefined> {
  const merger = new Merger(init)
  try {
    for (;;) {
      const batch = await merger.next()
      if (batch === undefined) break
      const entries = await completeEntries(batch, init)
      if (entries.length > 0) yield entries
    }
    const late = merger.late()
    if (late.length > 0) yield await completeEntries(late, init)
  } finally {
    merger.close()
  }
}

interface MemberListing {
  readonly peer: PeerId
  readonly isTrusted: boolean
  readonly cursor: KeyCursor<MemberEntry>
  failure?: unknown
  /** True once a late member has been reported. */
  isLeftOut?: boolean
}

class Merger {
  readonly #init: MergeListingsInit
  /** The listings of the members, sorted by peer ID. */
  readonly #members: readonly MemberListing[]
  /** The settled statuses of untrusted members, with bounded fields. */
  readonly #claims = new WeakMap<SettledStatus, SettledStatus>()
  #failed: MemberListing[] = []
  #expected: KeyCursor<PinView> | undefined
  #lastKey: string | undefined

  constructor(init: MergeListingsInit) {
    this.#init = init
    this.#members = [...init.listings]
      .map(([peer, listing]) => ({
        peer,
        isTrusted: init.untrusted?.peers.has(peer) !== true,
        cursor: new KeyCursor(listing)
      }))
      .sort((a, b) => compareText(a.peer, b.peer))
  }

  /** Returns the next pins, as far as they are known without waiting for a member; undefined at the end. */
  async next(): Promise<readonly StatusEntry[] | undefined> {
    await this.#fillAll()
    if (this.#failed.length > 0) this.#expected ??= new KeyCursor(this.#init.expected?.(this.#lastKey) ?? nothing())
    await this.#expected?.fill()
    const batch: StatusEntry[] = []
    let key = this.#nextKey()
    if (key === undefined) return undefined
    while (key !== undefined && batch.length < BATCH_SIZE) {
      this.#lastKey = key
      const entry = this.#take(key)
      if (entry.peers.length > 0) batch.push(entry)
      key = this.#nextKey()
    }
    return batch
  }

  /** Returns the pins that arrived after the pins around them had been returned. */
  late(): StatusEntry[] {
    const entries = new Map<string, StatusEntry['peers']>()
    for (const { cursor } of this.#members.filter(({ isTrusted }) => isTrusted)) {
      for (const entry of cursor.late)
        entries.set(entry.key, [...(entries.get(entry.key) ?? []), statusBeside(entry, undefined)])
    }
    return [...entries].map(([key, peers]) => ({ key, pin: undefined, peers }))
  }

  close(): void {
    for (const { cursor } of this.#members) cursor.close()
    this.#expected?.close()
  }

  async #fillAll(): Promise<void> {
    const empty = this.#members.filter(({ cursor }) => cursor.item === undefined && !cursor.isDone)
    const errors = new Map<MemberListing, unknown>()
    const fills = empty.map((member) => {
      const fill = member.cursor.fill(member.isTrusted).catch((err: unknown) => void errors.set(member, err))
      return [member, fill] as const
    })
    await Promise.all(fills.flatMap(([{ isTrusted }, fill]) => (isTrusted ? fill : [])))
    const untrusted = new Map(fills.filter(([{ isTrusted }]) => !isTrusted))
    for (const member of (await this.#init.untrusted?.budget.wait(untrusted)) ?? []) {
      member.cursor.close()
      errors.set(member, timeoutError())
    }
    for (const [member, err] of errors) if (this.#init.onFailure(member.peer, err)) member.failure = err
    if (errors.size > 0) this.#failed = this.#members.filter(({ failure }) => failure !== undefined)
  }

  /**
   * Returns the smallest pending key. Returns undefined at the end, and while the next batch of a listing is needed.
   */
  #nextKey(): string | undefined {
    if (this.#expected !== undefined && this.#expected.item === undefined && !this.#expected.isDone) return undefined
    let least = this.#expected?.item?.key
    for (const { cursor } of this.#members) {
      const key = cursor.item?.key
      if (key === undefined && !cursor.isDone) return undefined
      if (key !== undefined && (least === undefined || key < least)) least = key
    }
    return least
  }

  #take(key: string): StatusEntry {
    const pin = this.#pinOf(key)
    const peers: PeerStatus[] = []
    let isConfirmed = false
    for (const { cursor, isTrusted } of this.#members) {
      const entry = cursor.item
      if (entry?.key !== key) continue
      peers.push(isTrusted ? statusBeside(entry, pin) : this.#claimOf(entry))
      isConfirmed ||= isTrusted
      cursor.advance()
    }
    if (isConfirmed) this.#init.untrusted?.budget.add(this.#init.untrusted.timePerPin)
    return this.#failed.length === 0 ? { key, pin, peers } : this.#withFailures({ key, pin, peers })
  }

  /** Returns the status on an untrusted member, regardless of the member's version of the pin. */
  #claimOf({ peers: [status] }: MemberEntry): PeerStatus {
    if (status.info !== undefined) return { info: claimedStatus(status.info) }
    let claim = this.#claims.get(status)
    if (claim === undefined) {
      const { source } = status
      const bounded = { peername: clip(source.peername), ipfsPeerAddresses: clipAddresses(source.ipfsPeerAddresses) }
      claim = { source: { ...source, ...bounded }, status: status.status }
      this.#claims.set(status, claim)
    }
    return claim
  }

  /** The pin in the listing of this peer. Other members send no pins. */
  #pinOf(key: string): PinView | undefined {
    for (const { cursor, isTrusted } of this.#members) {
      const entry = cursor.item
      if (isTrusted && entry?.pin !== undefined && entry.key === key) return entry.pin
    }
    return undefined
  }

  /**
   * If any peer reported the pin, adds an error for every peer that failed; otherwise only for failed peers that it is
   * allocated to. A late follower gets an error only for the pins that name it, and once to say so.
   */
  #withFailures({ key, pin, peers }: StatusEntry): StatusEntry {
    const expected = this.#expected?.item?.key === key ? this.#expected.item : undefined
    if (expected !== undefined) this.#expected?.advance()
    const cid = pinKeyToCid(key)
    const isKnown =
      expected !== undefined || peers.some((each) => this.#init.untrusted?.peers.has(peerOf(each)) !== true)
    const failures = this.#failed
      .filter(
        ({ peer }) =>
          (isKnown && peers.length > 0) || (expected !== undefined && this.#init.isExpectedOn(expected, peer))
      )
      .flatMap((member) => this.#failureOf(member, cid, pin ?? expected))
    const all = [...peers, ...failures].sort((a, b) => compareText(peerOf(a), peerOf(b)))
    return { key, pin: pin ?? expected, peers: all }
  }

  #failureOf(member: MemberListing, cid: CID, pin: PinView | undefined): PeerStatus[] {
    const { peer, failure } = member
    const isElsewhere = pin !== undefined && !this.#init.isExpectedOn(pin, peer)
    const unaffected = isElsewhere ? this.#init.unaffected?.(pin, peer, failure) : undefined
    if (unaffected !== undefined) return unaffected
    const isOptional =
      this.#init.isLate?.(peer, failure) === true && !(pin !== undefined && allocationsOf(pin).includes(peer))
    if (isOptional && member.isLeftOut === true) return []
    member.isLeftOut ||= isOptional
    const info = this.#init.failure(cid, peer, failure)
    return [{ info: isOptional ? { ...info, error: info.error + LATE_FOLLOWER } : info }]
  }
}

const allocationsOf = byPlacement(({ allocations }) => allocations ?? [])

/** The status on a trusted member, for a merged entry with this pin. */
function statusBeside(entry: MemberEntry, pin: PinView | undefined): PeerStatus {
  const { peers, pinnedAt } = entry
  const status = peers[0]
  if (status.info !== undefined) return status
  if (pinnedAt !== undefined) return pinnedAt === pin?.seconds ? status : { ...status, unmatched: entry }
  return entry.pin === pin ? status : { info: infoOf(entry) }
}

async function* nothing(): AsyncGenerator<never, void, undefined> {}
