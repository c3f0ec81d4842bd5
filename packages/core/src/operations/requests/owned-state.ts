import type { Pin, PinRequest } from '@ipfs-cluster/api'
import { DAG_PB, SHA2_256 } from '@ipfs-cluster/dag'
import type { CID } from 'multiformats/cid'
import { encodePin, pinKey } from '../../state/codec/index.ts'
import { RECORD_BATCH_SIZE } from '../../consensus/records/index.ts'
import { linesOfPins, typeBitsOf } from '../../state/index.ts'
import type { CreationListOptions, CreationPlace, ListOptions, PinLines, StoredPin } from '../../state/index.ts'
import { isOfType } from '../../state/stored-pin.ts'
import type { OwnedPin, RequestRange } from './interface.ts'
import type { PinRequests } from './pin-requests.ts'

/**
 * The requests of one user in the form of a pinset, with the listings of `PinState`. If the user has several requests
 * for a CID, the newest one represents it.
 */
export class OwnedState {
  readonly #requests: PinRequests
  readonly #owner: string
  readonly #authorizeListing: () => void

  /** @param authorizeListing - throws if the caller can only query CIDs that it names */
  constructor(requests: PinRequests, owner: string, authorizeListing: () => void = () => {}) {
    this.#authorizeListing = authorizeListing
    this.#requests = requests
    this.#owner = owner
  }

  /** @param key - a pin key */
  async find(key: string): Promise<OwnedPin | undefined> {
    const request = await this.#newest(key)
    return request && this.#requests.join(request)
  }

  async get(cid: CID): Promise<Pin | undefined> {
    return (await this.find(pinKey(cid)))?.pin
  }

  async has(cid: CID): Promise<boolean> {
    return (await this.#newest(pinKey(cid))) !== undefined
  }

  async getStored(keys: readonly string[]): Promise<StoredPin[]> {
    return (await Array.fromAsync(this.listStored({ keys }))).flat()
  }

  /** Lists the pins of the user, sorted by pin key, in batches of bounded size. */
  async *listOwned({ keys, after, types = 0, limit = Infinity, signal }: ListOptions = {}): AsyncGenerator<OwnedPin[]> {
    if (keys === undefined) this.#authorizeListing()
    const requests =
      keys === undefined
        ? this.#requests.byKey(this.#owner, { after, signal })
        : this.#named(keys.filter((key) => key > (after ?? '')))
    let left = limit
    for await (const joined of this.#join(requests)) {
      const batch = joined.filter(({ pin }) => isOfType(typeBitsOf(pin), types)).slice(0, left)
      if (batch.length > 0) yield batch
      left -= batch.length
      if (left <= 0) return
    }
  }

  /** All requests by creation time, including several for one CID. */
  listRequests(range?: RequestRange): AsyncGenerator<OwnedPin[]> {
    this.#authorizeListing()
    return this.#join(this.#requests.byCreation(this.#owner, range))
  }

  /** The requests that await their replacement. */
  listReplaced(): AsyncGenerator<OwnedPin[]> {
    return this.#join(this.#requests.replaced(this.#owner))
  }

  /** Returns the CID version (0 or 1) for which the user has a live request. Both versions name the same blocks. */
  async ownedVersion(cid: CID): Promise<CID | undefined> {
    const other = cid.version === 0 ? cid.toV1() : toV0(cid)
    for (const each of other === undefined ? [cid] : [cid, other])
      if ((await this.#newest(pinKey(each)))?.failure === '') return each
    return undefined
  }

  async *list(options?: ListOptions): AsyncGenerator<Pin> {
    for await (const batch of this.listOwned(options)) yield* batch.map(({ pin }) => pin)
  }

  async *listStored(options?: ListOptions): AsyncGenerator<StoredPin[]> {
    for await (const batch of this.listOwned(options)) yield batch.map(stored)
  }

  async *listLines(options?: ListOptions): AsyncGenerator<PinLines> {
    for await (const batch of this.listStored(options)) yield* linesOfPins(batch)
  }

  async *listByCreation({ behind, types = 0, ...range }: CreationListOptions = {}): AsyncGenerator<
    (StoredPin & CreationPlace)[]
  > {
    const isOldestFirst = range.order === 'oldest'
    const start = behind && (isOldestFirst ? { after: behind.created - 1 } : { before: behind.created + 1 })
    // Requests from different peers can have the same millisecond. Their IDs order them.
    const last = behind && (await this.#newest(behind.key))
    const follows = ({ created, id }: PinRequest): boolean =>
      last === undefined ||
      created.toMilliseconds() !== behind?.created ||
      (isOldestFirst ? id > last.id : id < last.id)
    for await (const batch of this.listRequests({ ...range, ...start })) {
      const keys = batch.map(({ pin }) => pinKey(pin.cid))
      const newest = new Set(await this.#requests.newestIds(this.#owner, keys))
      yield batch
        .filter(({ request, pin }) => newest.has(request.id) && follows(request) && isOfType(typeBitsOf(pin), types))
        .map((owned) => ({ ...stored(owned), created: owned.request.created.toMilliseconds() }))
    }
  }

  async #newest(key: string): Promise<PinRequest | undefined> {
    return (await this.#requests.newest(this.#owner, [key]))[0]
  }

  async *#named(keys: string[]): AsyncGenerator<PinRequest[]> {
    while (keys.length > 0) yield this.#requests.newest(this.#owner, keys.splice(0, RECORD_BATCH_SIZE))
  }

  async *#join(batches: AsyncIterable<PinRequest[]>): AsyncGenerator<OwnedPin[]> {
    for await (const batch of batches)
      if (batch.length > 0) yield Promise.all(batch.map((request) => this.#requests.join(request)))
  }
}

function stored({ pin }: OwnedPin): StoredPin {
  return { key: pinKey(pin.cid), value: encodePin(pin) }
}

function toV0(cid: CID): CID | undefined {
  const { code, size } = cid.multihash
  return cid.code === DAG_PB && code === SHA2_256 && size === 32 ? cid.toV0() : undefined
}
