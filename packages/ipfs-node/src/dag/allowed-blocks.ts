import type { DagBlocks } from '@ipfs-cluster/dag/read'
import type { Denylist } from '@ipfs-cluster/denylist'
import type { CID } from 'multiformats/cid'
import { DeniedError } from '../errors.ts'
import type { Blocks } from './blocks.ts'

/** Wraps the blocks for use by a client. Reading a denied block or path fails with a {@link DeniedError}. */
export function allowedBlocks(blocks: Blocks, denylist: Denylist): DagBlocks {
  const allowed = (cid: CID): CID => {
    if (denylist.denies(cid)) throw new DeniedError(cid)
    return cid
  }
  return {
    get: async (cid, options) => blocks.get(allowed(cid), options),
    getCached: async (cid, options) => blocks.getCached(allowed(cid), options),
    ensure: async (cid, options) => blocks.ensure(allowed(cid), options),
    leafSize: async (cid) => blocks.leafSize(allowed(cid)),
    checkPath(cid, path) {
      if (denylist.denies(cid, path)) throw new DeniedError(`/ipfs/${cid.toString()}/${path}`)
    }
  }
}
