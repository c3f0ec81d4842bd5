import { setTimeout as sleep } from 'node:timers/promises'
import { ClusterError, PinTypeBits, Time } from '@ipfs-cluster/api'
import type { IpfsId, Pin, PinOptions } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { encodePin, isPinKey, pinKey, pinKeyToCid } from '../../../packages/core/src/state/codec/index.ts'
import type { IpfsConnector, IpfsPin, IpfsPinStatus } from '../../../packages/core/src/ipfs/interface.ts'
import { KuboError } from '../../../packages/core/src/ipfs/kubo-error.ts'
import {
  isPinnedEverywhere,
  isReplicated,
  linesOfPins,
  viewsOf,
  setOfPin,
  shortIdOfPeer
} from '../../../packages/core/src/state/index.ts'
import type {
  AllocationCounts,
  AllocationSet,
  DecodeOptions,
  ListOptions,
  PinLines,
  PinState,
  PinView,
  StoredPin
} from '../../../packages/core/src/state/interface.ts'

export { OTHER_PEER, PEER } from '../../peers.ts'
export const IPFS_ID = '12D3KooWG3ySxUXCtRdZEN8H7uEmHXydFJMhZJHnf1neJr5Fm5Rg'

export { testCid } from '../../../packages/core/test-suites/support.ts'

export const NO_OPTIONS: PinOptions = {
  replicationFactorMin: -1,
  replicationFactorMax: -1,
  name: '',
  mode: 'recursive',
  shardSize: 0,
  userAllocations: null,
  expireAt: Time.ZERO,
  metadata: null,
  pinUpdate: null,
  origins: []
}

/** A pin as returned by the state. */
export function testPin(cid: CID, fields: Partial<Pin> = {}): Pin {
  return {
    ...NO_OPTIONS,
    cid,
    type: 'pin',
    allocations: [],
    maxDepth: fields.mode === 'direct' ? 0 : -1,
    reference: null,
    timestamp: new Time(Math.floor(Date.now() / 1000)),
    ...fields
  }
}

/** Returns the view of a stored pin. */
export function viewOf(pin: StoredPin): PinView {
  return [...linesOfPins([pin])].flatMap(viewsOf)[0]!
}

/** An in-memory pinset, sorted by key. */
export class FakeState implements PinState {
  readonly #pins = new Map<string, Pin>()

  put(pin: Pin): Pin {
    this.#pins.set(pin.cid.toString(), pin)
    return pin
  }

  delete(cid: CID): void {
    this.#pins.delete(cid.toString())
  }

  async get(cid: CID): Promise<Pin | undefined> {
    return this.now(cid)
  }

  async lookup(cid: CID): Promise<Pin | 'damaged' | undefined> {
    return this.now(cid)
  }

  /** Returns the current pin. */
  now(cid: CID): Pin | undefined {
    return this.#pins.get(cid.toString())
  }

  async has(cid: CID): Promise<boolean> {
    return this.#pins.has(cid.toString())
  }

  async *list({ types = 0, after = '', limit = Infinity, keys, skips }: DecodeOptions = {}): AsyncIterable<Pin> {
    const pins = [...this.#pins.values()]
      .map((pin) => ({ pin, key: pinKey(pin.cid) }))
      .filter(({ key }) => keys === undefined || keys.includes(key))
      .filter(({ pin, key }) => skips === undefined || !skips(viewOf({ key, value: encodePin(pin) })))
      .filter(({ pin, key }) => key > after && (types === 0 || (PinTypeBits[pin.type] & types) !== 0))
    yield* pins
      .sort((a, b) => (a.key < b.key ? -1 : 1))
      .slice(0, limit)
      .map(({ pin }) => pin)
  }

  /** Small batches, so that there are several. */
  async *listStored(options: ListOptions = {}): AsyncIterable<readonly StoredPin[]> {
    let batch: StoredPin[] = []
    for await (const pin of this.list(options)) {
      batch.push({ key: pinKey(pin.cid), value: encodePin(pin) })
      if (batch.length < 2) continue
      yield batch
      batch = []
    }
    if (batch.length > 0) yield batch
  }

  async getStored(keys: readonly string[]): Promise<readonly StoredPin[]> {
    return keys.flatMap((key) => {
      const pin = isPinKey(key) ? this.now(pinKeyToCid(key)) : undefined
      return pin === undefined ? [] : [{ key, value: encodePin(pin) }]
    })
  }

  async *listLines(options: ListOptions = {}): AsyncIterable<PinLines> {
    for await (const pins of this.listStored(options)) yield* linesOfPins(pins)
  }

  async *listByCreation(): AsyncIterable<never> {
    throw new Error('not part of this fake')
  }

  async placesOf(): Promise<never> {
    throw new Error('not part of this fake')
  }

  async countByCreation(): Promise<number> {
    return [...this.#pins.values()].filter(({ type }) => type === 'pin' || type === 'meta-pin').length
  }

  async pinsPerPeer(): Promise<Map<string, number>> {
    const counts = new Map<string, number>()
    for (const { allocations } of this.#pins.values().filter(isReplicated)) {
      for (const peer of new Set(allocations)) counts.set(peer, (counts.get(peer) ?? 0) + 1)
    }
    return counts
  }

  async allocationCounts(): Promise<AllocationCounts> {
    const sets = new Map<string, AllocationSet>()
    for (const pin of this.#pins.values().filter(isReplicated)) {
      const key = setOfPin(pin)
      const count = (sets.get(key)?.count ?? 0) + 1
      const peers = Array.from(new Set(pin.allocations), shortIdOfPeer)
      sets.set(
        key,
        isPinnedEverywhere(pin) ? { min: -1, peers: undefined, count } : { min: pin.replicationFactorMin, peers, count }
      )
    }
    return { sets, uncounted: 0 }
  }

  async count(): Promise<number> {
    return this.#pins.size
  }
}

type TrackerIpfs = Pick<IpfsConnector, 'pin' | 'unpin' | 'pinStatus' | 'findPins' | 'pins' | 'ready' | 'id'>

/** An IPFS node whose calls finish when the test says so. */
export class FakeIpfs implements TrackerIpfs {
  readonly held = new Map<string, IpfsPinStatus>()
  /** CIDs whose block the node stores. */
  readonly roots = new Set<string>()
  readonly calls: string[] = []
  /** If set, every call fails with this error. */
  down: string | undefined
  /** If false, pins and unpins wait for {@link finish}. */
  immediate = true
  readonly #waiting = new Map<string, (error?: Error) => void>()
  readonly #listeners = new Map<string, (blocks: number) => void>()

  async id(): Promise<IpfsId> {
    this.#check()
    return { id: IPFS_ID, addresses: [], error: '' }
  }

  async ready({ signal }: AbortOptions = {}): Promise<void> {
    while (this.down !== undefined) await sleep(2, undefined, { signal })
  }

  async pin(pin: Pin, options: { signal?: AbortSignal; onProgress?(blocks: number): void } = {}): Promise<void> {
    const cid = pin.cid.toString()
    if (options.onProgress !== undefined) this.#listeners.set(cid, options.onProgress)
    await this.#call('pin', pin.cid, options.signal).finally(() => this.#listeners.delete(cid))
    this.held.set(pin.cid.toString(), pin.maxDepth === 0 ? 'direct' : 'recursive')
  }

  async unpin(cid: CID, { signal }: { signal?: AbortSignal } = {}): Promise<void> {
    await this.#call('unpin', cid, signal)
    this.held.delete(cid.toString())
  }

  async pinStatus(pin: Pin): Promise<IpfsPinStatus> {
    this.#check()
    return this.held.get(pin.cid.toString()) ?? 'unpinned'
  }

  async findPins(type: 'recursive' | 'direct', cids: readonly string[]): Promise<ReadonlySet<string>> {
    this.calls.push(`findPins ${type} ${cids.length}`)
    this.#check()
    return new Set(cids.filter((cid) => this.held.get(cid) === type))
  }

  async *pins(types: readonly IpfsPinStatus[]): AsyncIterable<readonly IpfsPin[]> {
    this.calls.push(`pins ${types.join(',')}`)
    this.#check()
    for (const [cid, status] of this.held) {
      if (types.includes(status)) yield [{ cid, status }]
    }
  }

  async getBlock(cid: CID): Promise<Uint8Array> {
    this.#check()
    if (!this.roots.has(cid.toString())) throw new KuboError('block/get', 500, 'block was not found locally (offline)')
    return new Uint8Array(1)
  }

  /** Finishes a pending pin or unpin, such as `pin bafy...`. */
  finish(name: 'pin' | 'unpin', cid: CID, error?: Error): void {
    const end = this.#waiting.get(`${name} ${cid.toString()}`)
    if (end === undefined) throw new Error(`no ${name} of ${cid.toString()} waits; calls: ${this.calls.join(', ')}`)
    end(error)
  }

  /** Reports progress of a pending pin in blocks. */
  progress(cid: CID, blocks: number): void {
    this.#listeners.get(cid.toString())?.(blocks)
  }

  isWaiting(name: 'pin' | 'unpin', cid: CID): boolean {
    return this.#waiting.has(`${name} ${cid.toString()}`)
  }

  async #call(name: 'pin' | 'unpin', cid: CID, signal: AbortSignal | undefined): Promise<void> {
    const call = `${name} ${cid.toString()}`
    this.calls.push(call)
    this.#check()
    if (this.immediate) return
    await new Promise<void>((resolve, reject) => {
      this.#waiting.set(call, (error) => (error === undefined ? resolve() : reject(error)))
      signal?.addEventListener('abort', () => reject(signal.reason as Error))
    }).finally(() => this.#waiting.delete(call))
  }

  #check(): void {
    if (this.down !== undefined) throw new ClusterError('ERR_IPFS_UNAVAILABLE', this.down)
  }
}

export async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = []
  for await (const item of items) all.push(item)
  return all
}
