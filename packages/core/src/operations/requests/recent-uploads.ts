import { BoundedCache } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'

const MAX_CIDS = 10_000

/** The CIDs that deploy tokens have just uploaded to this peer. Deploy tools also pin files from inside a directory. */
export class RecentUploads {
  readonly #cids = new BoundedCache<string, true>(MAX_CIDS)

  add(user: string, cid: CID): void {
    this.#cids.set(keyOf(user, cid), true)
  }

  has(user: string, cid: CID): boolean {
    return this.#cids.get(keyOf(user, cid)) === true
  }
}

function keyOf(user: string, cid: CID): string {
  return `${user} ${Buffer.from(cid.toV1().bytes).toString('base64')}`
}
