import type { Pin } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { Manifest } from '@ipfs-cluster/erasure'
import { decodeManifest } from '@ipfs-cluster/erasure'
import { IpfsContent } from '../../ipfs/index.ts'
import type { CID } from 'multiformats/cid'
import type { IpfsConnector } from '../../ipfs/interface.ts'

/** Milliseconds for reading a manifest, which every peer has pinned. */
const MANIFEST_TIMEOUT = 4000

/**
 * Reads the manifest of a pin.
 *
 * @returns undefined if the pin is not erasure-coded
 * @throws ClusterError `ERR_CONTENT_UNAVAILABLE` if no IPFS node stores the manifest, `ERR_BAD_ENCODING` if it is
 *   invalid
 */
export async function readManifest(
  ipfs: Pick<IpfsConnector, 'getBlock'>,
  { type, reference }: Pick<Pin, 'type' | 'reference'>,
  options: AbortOptions
): Promise<Manifest | undefined> {
  if (type !== 'meta-pin' || reference === null) return undefined
  return decodeManifest(await new IpfsContent(ipfs).getBlock(reference, { ...options, timeout: MANIFEST_TIMEOUT }))
}

/**
 * True if sharded content can be read from some of its child pins.
 *
 * @param childPins - all child pins, including the cluster DAG
 * @param manifest - undefined for content without an erasure code, which needs every shard
 */
export function isReadableFrom(
  isHeld: (cid: CID) => boolean,
  childPins: readonly Pin[],
  manifest: Manifest | undefined
): boolean {
  if (manifest === undefined) return childPins.length > 0 && childPins.every(({ cid }) => isHeld(cid))
  // The index shard is the last of its group.
  return manifest.groups.every(
    (group) => group.slice(-1).every(isHeld) && group.filter((cid) => !isHeld(cid)).length <= manifest.code.parity
  )
}
