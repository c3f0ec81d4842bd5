import type { AbortOptions } from '@ipfs-cluster/runtime'
import pMap from 'p-map'
import { readManifest } from '../../content/shards/manifest.ts'
import { byPlacement, isCodedPin } from '../../state/index.ts'
import type { PinView } from '../../state/index.ts'
import type { SizesComponents } from './interface.ts'

/** The number of manifests that are read at once. */
const READS_AT_ONCE = 16

/** See `ClusterSizes.overheadsOf`. */
export async function overheadsOf(
  { ipfs, peerId, peerTable }: Pick<SizesComponents, 'ipfs' | 'peerId' | 'peerTable'>,
  pins: readonly PinView[],
  options: AbortOptions
): Promise<(number | undefined)[]> {
  const peers = peerTable.members().filter(({ id, trust }) => id === peerId || trust === 'trusted').length
  // The root of sharded content has no allocations, but the factors of its shards.
  const replicasOf = byPlacement(
    ({ allocations, replicationFactorMax: max }) => allocations?.length || (max > 0 ? Math.min(max, peers) : peers)
  )
  const overheads = pins.map((pin): number | undefined => (isCodedPin(pin) ? undefined : replicasOf(pin)))
  const readCode = async (index: number): Promise<void> => {
    const pin = pins[index]?.decode()
    const manifest = pin && (await readManifest(ipfs, pin, options).catch(() => options.signal?.throwIfAborted()))
    if (manifest) overheads[index] = 1 + manifest.code.parity / manifest.code.data
  }
  const coded = overheads.flatMap((overhead, index) => (overhead === undefined ? index : []))
  await pMap(coded, readCode, { concurrency: READS_AT_ONCE })
  return overheads
}
