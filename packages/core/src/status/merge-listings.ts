import type { PeerId } from '@ipfs-cluster/api'
import { compareText } from '@ipfs-cluster/api'
import type { WaitBudget } from '@ipfs-cluster/runtime'
import { pinKeyToCid, PinLine, splitPinLines } from '../codec/index.ts'
import type { EncodedPin, ListedPin, PeerPin, PeerStatus, SettledStatus } from '../pintracker/index.ts'
import { secondsOf } from '../pintracker/index.ts'
import type { StoredPin } from '../state/interface.ts'
import { KeyCursor } from './key-cursor.ts'
import { claimedStatus, clip, clipAddresses } from '../members/member-claims.ts'
import { completePins, UnsentPin } from './unsent-pins.ts'
import type { MergedPin, UnsentPinsInit } from './unsent-pins.ts'
import { timeoutError } from '../members/untrusted-member.ts'

/** Maximum number of pins in a batch. */
const BATCH_SIZE = 256

export interface MergeListingsInit extends UnsentPinsInit {
  /** The listing of each member. */
  listings: ReadonlyMap<PeerId, AsyncIterable<readonly PeerPin[]>>
  /**
   * Called when the listing of a member fails. Returns true if the following pins should show the failure; an error
   * that it throws ends the listing.
   */
  onFailure(peer: PeerId, err: unknown): boolean
  /**
   * The pinset after a key. Read once a member has failed, because only that member may have reported some of the pins.
   * Absent: such pins are omitted.
   */
  expected?(after: string | undefined): AsyncIterable<readonly StoredPin[]>
  /** True if a pin is allocated to that peer. */
  isExpectedOn(pin: StoredPin, peer: PeerId): boolean
  /** Absent: all members are trusted. */
  untrusted?: UntrustedListings | undefined
}

/** Members that only add their status to the pins of this peer, and delay the listing for a limited time. */
export interface UntrustedListings {
  peers: ReadonlySet<PeerId>
  /** Time to wait for them after the trusted members have sent their next batch. */
  budget: WaitBudget
  /** Milliseconds that each pin of a trusted member adds to the budget. */
  timePerPin: number
}

/**
 * Merges the listings of several members, each sorted by key, with at most one batch of each in memory. If a member
 * fails, the pins that follow have the status `cluster_error` on it.
 */
export async function* mergeListings(init: MergeListingsInit): AsyncGenerator<readonly ListedPin[], void, undefined> {
  const merger = new Merger(init)
  try {
    for (let batch = await merger.next(); batch !== undefined; batch = await merger.next()) {
      const known = await withoutInvented(batch, init)
      if (known.length > 0) yield await completePins(known, init)
    }
    const late = merger.late()
    if (late.length > 0) yield await completePins(late, init)
  } finally {
    merger.close()
  }
}

/** Drops the claims of untrusted members about pins that neither a trusted member nor the pinset of this peer has. */
async function withoutInvented(batch: readonly MergedPin[], init: MergeListingsInit): Promise<readonly MergedPin[]> {
  const { untrusted } = init
  if (untrusted === undefined) return batch
  const isTrusted = (status: PeerStatus | UnsentPin): boolean => !untrusted.peers.has(peerOf(status))
  const keys = batch.filter(({ value, peers }) => value === undefined && !peers.every(isTrusted)).map(({ key }) => key)
  if (keys.length === 0) return batch
  const own = new Map<string, PinLine>()
  for await (const { bytes } of init.ownPins(keys)) for (const line of splitPinLines(bytes)) own.set(line.key(), line)
  return batch.flatMap((pin) => {
    const value = pin.value ?? own.get(pin.key)
    const peers = value === undefined ? pin.peers.filter(isTrusted) : pin.peers
    return peers.length === 0 ? [] : { key: pin.key, value, peers }
  })
}

interface MemberListing {
  readonly peer: PeerId
  readonly isTrusted: boolean
  readonly cursor: KeyCursor<PeerPin>
  failure?: unknown
}

class Merger {
  readonly #init: MergeListingsInit
  /** Sorted by peer ID. */
  readonly #members: readonly MemberListing[]
  /** The settled statuses of untrusted members, with bounded fields. */
  readonly #claims = new WeakMap<SettledStatus, SettledStatus>()
  #failed: MemberListing[] = []
  #expected: KeyCursor<StoredPin> | undefined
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

  /** The next pins, as far as they are known without waiting for a member; undefined at the end. */
  async next(): Promise<readonly MergedPin[] | undefined> {
    await this.#fillAll()
    if (this.#failed.length > 0) this.#expected ??= new KeyCursor(this.#init.expected?.(this.#lastKey) ?? nothing())
    await this.#expected?.fill()
    const batch: MergedPin[] = []
    let key = this.#nextKey()
    if (key === undefined) return undefined
    for (; key !== undefined && batch.length < BATCH_SIZE; key = this.#nextKey()) {
      this.#lastKey = key
      const pin = this.#take(key)
      if (pin.peers.length > 0) batch.push(pin)
    }
    return batch
  }

  /** Pins that arrived after the pins around them had been returned. */
  late(): MergedPin[] {
    const pins = new Map<string, MergedPin['peers']>()
    for (const { cursor } of this.#members.filter(({ isTrusted }) => isTrusted)) {
      for (const pin of cursor.late) pins.set(pin.key, [...(pins.get(pin.key) ?? []), statusBeside(pin, undefined)])
    }
    return [...pins].map(([key, peers]) => ({ key, value: undefined, peers }))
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

  /** @returns undefined at the end, and while the next batch of a listing is needed */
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

  #take(key: string): MergedPin {
    const value = this.#valueOf(key)
    const peers: MergedPin['peers'][number][] = []
    let isConfirmed = false
    for (const { cursor, isTrusted } of this.#members) {
      const pin = cursor.item
      if (pin?.key !== key) continue
      peers.push(isTrusted ? statusBeside(pin, value) : this.#claimOf(pin))
      isConfirmed ||= isTrusted
      cursor.advance()
    }
    if (isConfirmed) this.#init.untrusted?.budget.add(this.#init.untrusted.timePerPin)
    return this.#failed.length === 0 ? { key, value, peers } : this.#withFailures({ key, value, peers })
  }

  /** The status on an untrusted member, whatever its version of the pin is. */
  #claimOf({ peers: [status] }: PeerPin): PeerStatus {
    if (status.info !== undefined) return { info: claimedStatus(status.info) }
    let claim = this.#claims.get(status)
    if (claim === undefined) {
      const { source } = status
      const bounded = { peername: clip(source.peername), ipfsPeerAddresses: clipAddresses(source.ipfsPeerAddresses) }
      this.#claims.set(status, (claim = { source: { ...source, ...bounded }, status: status.status }))
    }
    return claim
  }

  /** The encoded pin of this peer, which lists lines, or else of the first trusted member that sent it. */
  #valueOf(key: string): EncodedPin | undefined {
    let value: EncodedPin | undefined
    for (const { cursor, isTrusted } of this.#members) {
      const pin = cursor.item
      if (!isTrusted || pin?.key !== key || pin.value === undefined) continue
      if (pin.value instanceof PinLine) return pin.value
      value ??= pin.value
    }
    return value
  }

  /**
   * If any peer reported the pin, adds an error for every peer that failed; otherwise only for failed peers that it is
   * allocated to.
   */
  #withFailures({ key, value, peers }: MergedPin): MergedPin {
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
      .map(({ peer, failure }) => ({ info: this.#init.failure(cid, peer, failure) }))
    const all = [...peers, ...failures].sort((a, b) => compareText(peerOf(a), peerOf(b)))
    return { key, value: value ?? expected?.value, peers: all }
  }
}

/** Status of a pin on the peer that listed it, for a {@link ListedPin} with this value. */
function statusBeside(pin: PeerPin, value: EncodedPin | undefined): PeerStatus | UnsentPin {
  if (pin.value !== undefined) {
    const status = pin.peers[0]
    return value !== undefined && isSame(pin.value, value) ? status : { ...status, value: pin.value }
  }
  if (!('pinnedAt' in pin)) return pin.peers[0]
  const settled = pin.peers[0]
  return value !== undefined && pin.pinnedAt === secondsOf(value) ? settled : new UnsentPin(settled, pin.pinnedAt)
}

/** Pins in different encodings are compared by their times, which are all that a status shows of another version. */
function isSame(a: EncodedPin, b: EncodedPin): boolean {
  if (a instanceof Uint8Array && b instanceof Uint8Array) return Buffer.compare(a, b) === 0
  return a === b || secondsOf(a) === secondsOf(b)
}

function peerOf(status: PeerStatus | UnsentPin): PeerId {
  if (status instanceof UnsentPin) return status.settled.source.peerId
  return status.info === undefined ? status.source.peerId : status.info.peer
}

async function* nothing(): AsyncGenerator<never, void, undefined> {}
