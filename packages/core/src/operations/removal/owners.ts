import { PinRequest, Time } from '@ipfs-cluster/api'
import type { PinOwner, ReleaseRecord } from '@ipfs-cluster/api'
import { pinKey } from '../../state/codec/index.ts'
import type { PinState } from '../../state/index.ts'
import type { CID } from 'multiformats/cid'
import type { Records } from '../../consensus/records/index.ts'
import { CLUSTER_OWNER } from '../../consensus/records/kinds.ts'
import { fullName } from '../aliases/index.ts'
import type { PinRequests } from '../requests/index.ts'

/** The maximum number of owners that are listed for one CID. */
const MAX_LISTED = 100

/** The maximum characters of JSON in a release record. Owners who do not fit can still pin the CID again. */
const MAX_RELEASE_SIZE = 256 * 1024

/** The maximum number of CIDs that are counted as having owners but no pin. */
const MAX_UNPINNED = 10_000

export interface OwnersComponents {
  state: Pick<PinState, 'getStored'>
  records: Records
  requests: Pick<PinRequests, 'ofOwners'>
}

/** The users and aliases that keep CIDs pinned. `state/retention.ts` describes the claim of the operator. */
export class Owners {
  readonly #components: OwnersComponents
  #unpinned = new Set<string>()

  constructor(components: OwnersComponents) {
    this.#components = components
  }

  /** False if no CID has a user or an alias as its owner. */
  get mayExist(): boolean {
    return this.#components.records.tracksRequests
  }

  /** True if the records of this peer contain a live pin request for a pin key. False is no evidence for a removal. */
  async exist(key: string): Promise<boolean> {
    const { records } = this.#components
    return records.tracksRequests && (await records.index.owners(key)).length > 0
  }

  /** Like {@link exist}, for many keys. */
  async filter(keys: readonly string[]): Promise<Set<string>> {
    const { records } = this.#components
    return records.tracksRequests ? records.index.filterRequested(keys) : new Set()
  }

  async list(cid: CID): Promise<PinOwner[]> {
    const { records, requests } = this.#components
    const owners: PinOwner[] = []
    for await (const request of records.tracksRequests ? requests.ofOwners(pinKey(cid)) : []) {
      if (request.failure !== '') continue
      owners.push(ownerOf(request))
      if (owners.length === MAX_LISTED) break
    }
    return owners
  }

  /** Counts a pin key as unavailable until it has a pin again, or no owner. */
  reportUnpinned(key: string): void {
    if (this.#unpinned.size < MAX_UNPINNED) this.#unpinned.add(key)
  }

  async countUnpinned(): Promise<number> {
    const { state, records } = this.#components
    if (this.#unpinned.size === 0) return 0
    const keys = await records.index.filterRequested([...this.#unpinned])
    for (const { key } of await state.getStored([...keys])) keys.delete(key)
    this.#unpinned = keys
    return keys.size
  }
}

export function ownerOf({ owner, alias, name }: PinRequest): PinOwner {
  return { user: owner === CLUSTER_OWNER ? '' : owner, alias: alias ? fullName({ owner, name: alias.name }) : '', name }
}

/** Adds requests to a release record, or creates one. Returns the same record if there is nothing to add. */
export function withRequests(release: ReleaseRecord | undefined, removed: readonly PinRequest[]): ReleaseRecord {
  const known = release?.requests ?? []
  const added = removed.filter(({ id }) => !known.some((each) => each.id === id))
  let size = 0
  const requests = [...known, ...added].filter((request) => {
    size += PinRequest.toText(request).length
    return size <= MAX_RELEASE_SIZE
  })
  return release !== undefined && requests.length <= known.length ? release : { ...release, at: Time.now(), requests }
}
