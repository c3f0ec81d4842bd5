import type { PeerId, PinInfo } from '@ipfs-cluster/api'
import { OWN_PREFIX } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import type { CID } from 'multiformats/cid'
import { pinKey, pinKeyToCid } from '../codec/index.ts'
import { isRemotePin, MAX_LISTED_HOLDINGS } from '../pintracker/index.ts'
import type { Holdings } from '../pintracker/index.ts'
import type { PinState } from '../state/interface.ts'

const KEY_PREFIX = `${OWN_PREFIX}/damaged/`

/** Maximum number of recorded pins. Further ones are found again by the next scrub. */
const MAX_PINS = 10_000

const DAMAGED = 'the replica has corrupt or missing blocks. Run "ipfs-cluster-ctl verify" with this CID'

export interface DamagedPinsComponents {
  peerId: PeerId
  state: Pick<PinState, 'get'>
  /** If absent, a restart forgets the damage. */
  datastore?: Pick<Datastore, 'entries' | 'put' | 'delete'> | undefined
}

/** The pins of this peer with damage that is not repaired yet. The IPFS node still lists them as pinned. */
export class DamagedPins {
  readonly #components: DamagedPinsComponents
  readonly #keys = new Set<string>()

  constructor(components: DamagedPinsComponents) {
    this.#components = components
  }

  async start(): Promise<void> {
    for await (const entries of this.#components.datastore?.entries({ prefix: KEY_PREFIX }) ?? []) {
      for (const { key } of entries) this.#keys.add(key.slice(KEY_PREFIX.length))
    }
  }

  /** Resolves when the record is on disk. */
  async add(cid: CID): Promise<void> {
    const key = pinKey(cid)
    if (this.#keys.has(key) || this.#keys.size >= MAX_PINS) return
    this.#keys.add(key)
    await this.#components.datastore?.put(KEY_PREFIX + key, new Uint8Array(), { sync: true })
  }

  async delete(cid: CID): Promise<void> {
    const key = pinKey(cid)
    if (this.#keys.delete(key)) await this.#components.datastore?.delete(KEY_PREFIX + key)
  }

  /** Lists the pins, and forgets those that were removed or allocated to other peers. */
  async list(): Promise<CID[]> {
    const { peerId, state } = this.#components
    const cids: CID[] = []
    for (const cid of Array.from(this.#keys, pinKeyToCid)) {
      const pin = await state.get(cid)
      if (pin === undefined || pin.type === 'meta-pin' || isRemotePin(pin, peerId)) await this.delete(cid)
      else cids.push(cid)
    }
    return cids
  }

  /** Other peers take `pinned` as the permission to release their replicas, which may be the only intact ones. */
  correctStatus(info: PinInfo): PinInfo {
    if (this.#keys.size === 0 || info.status !== 'pinned' || !this.#keys.has(pinKey(info.cid))) return info
    return { ...info, status: 'pin_error', error: DAMAGED }
  }

  /** Reports damaged replicas as missing, so that they do not count toward the safety of their pins. */
  async correctHoldings(holdings: Holdings): Promise<Holdings> {
    if (this.#keys.size === 0) return holdings
    const missing = [...new Set([...holdings.missing, ...(await this.list()).map(pinKey)])]
    const unlisted = missing.splice(MAX_LISTED_HOLDINGS - holdings.unverified.length - holdings.retained.length)
    return { ...holdings, missing, unlisted: holdings.unlisted + unlisted.length }
  }
}
