/**
 * Finds the empty files that a power cut leaves in a flatfs datastore. Kubo checks no hash when it reads a block, so it
 * lists, pins and links such a file like the block itself.
 */
import { IDENTITY, digestByCode } from '@ipfs-cluster/dag'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { dagStat } from '../dag-size.ts'
import type { KuboRpc } from '../rpc/kubo-rpc.ts'

/** An inline block of one byte. Kubo's `dag/stat` returns no result if all its blocks are empty. */
export const NOT_EMPTY: CID = CID.parse('bafkqaalb')

/** Returns a CID under which Kubo reads the same block, but neither decodes it nor follows its links. */
export function asLeaf({ multihash }: CID): CID {
  return CID.createV1(raw.code, multihash)
}

/** True if a CID names the block without bytes, such as an empty file. */
function namesNoBytes({ multihash: { code, size, digest } }: CID): boolean {
  if (code === IDENTITY) return size === 0
  const expected = digestByCode(code, new Uint8Array(), size)
  return expected !== undefined && Buffer.compare(expected, digest) === 0
}

/**
 * Returns those of a few stored blocks that have lost their bytes.
 *
 * @throws ClusterError if the node lacks one of the blocks
 */
export async function selectEmptied(rpc: KuboRpc, cids: readonly CID[], options: AbortOptions): Promise<CID[]> {
  if (cids.length === 0) return []
  const { sizes } = await dagStat(rpc, [...cids.map(asLeaf), NOT_EMPTY], { ...options, isQuiet: true })
  return cids.filter((cid, i) => sizes[i] === 0 && !namesNoBytes(cid))
}

/**
 * True if a DAG has more empty blocks than it should.
 *
 * @param count - the number of its blocks that the node has read as empty
 * @param below - lists the distinct blocks below the root
 */
export async function hasEmptied(root: CID, count: number, below: () => AsyncIterable<CID>): Promise<boolean> {
  let unexplained = count - Number(namesNoBytes(root))
  if (unexplained <= 0) return false
  for await (const cid of below()) if (namesNoBytes(cid) && --unexplained === 0) return false
  return true
}
