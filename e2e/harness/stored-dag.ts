import { hash } from 'node:crypto'
import { blockKey, decodeBlock, parseCar } from '@ipfs-cluster/dag'
import * as dagCbor from '@ipld/dag-cbor'
import * as dagPb from '@ipld/dag-pb'
import type { CID } from 'multiformats/cid'
import type { Peer } from './peer.ts'

/**
 * True if the IPFS node of a peer returns every block of a DAG from its own disk, with the right SHA-256. The links of
 * dag-pb and dag-cbor blocks are followed.
 */
export async function storesIntact(peer: Peer, root: CID): Promise<boolean> {
  const wanted = new Set([blockKey(root)])
  const intact = new Set<string>()
  try {
    const { ok, body } = await peer.callNode(`dag/export?arg=${root.toString()}&offline=true`)
    if (!ok || body === null) return false
    for await (const { cid, data } of (await parseCar(body)).blocks) {
      if (!hash('sha256', data, 'buffer').equals(cid.multihash.digest)) return false
      intact.add(blockKey(cid))
      for (const link of linksOf(cid, data)) wanted.add(blockKey(link))
    }
  } catch {
    // The node ends the export at a block that it lacks.
    return false
  }
  return wanted.isSubsetOf(intact)
}

/** The links of a dag-pb or dag-cbor block. */
export function linksOf({ code }: CID, data: Uint8Array): CID[] {
  const codec = [dagPb, dagCbor].find((each) => each.code === code)
  return codec === undefined ? [] : decodeBlock(codec, data).links
}
