import { DAG_PB } from '@ipfs-cluster/dag'
import type { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import type { Pins } from '../pins/pins.ts'
import { failLookup } from './errors.ts'
import type { Catalog, PinScope } from './interface.ts'

/** Bytes in the digest of a CID of version 0. */
const V0_DIGEST_SIZE = 32
/** Bytes of the longest CID that is looked up. The node cannot read the blocks of longer ones. */
const MAX_CID_SIZE = 256

/** The catalog of a node without a cluster peer. */
export function localCatalog(pins: Pick<Pins, 'find'>): Catalog {
  const scopeOfPin = async (cid: CID): Promise<PinScope> => {
    if ((await pins.find(cid, 'recursive')) !== undefined) return 'dag'
    return (await pins.find(cid, 'direct')) === undefined ? 'none' : 'block'
  }
  return { pinScopes: (cids) => Promise.all(cids.map(scopeOfPin)), resolveAlias: async () => undefined }
}

/**
 * Returns the widest scope among both versions of a CID: pins distinguish the versions, but subdomains allow only
 * version 1.
 *
 * @throws GatewayError 503 if the lookup fails
 */
export async function scopeOf(catalog: Catalog, cid: CID): Promise<PinScope> {
  if (cid.bytes.length > MAX_CID_SIZE) return 'none'
  const hasV0 = cid.code === DAG_PB && cid.multihash.code === sha256.code && cid.multihash.size === V0_DIGEST_SIZE
  const scopes = await catalog.pinScopes(hasV0 ? [cid.toV0(), cid.toV1()] : [cid]).catch(failLookup)
  return (['dag', 'block'] as const).find((scope) => scopes.includes(scope)) ?? 'none'
}
