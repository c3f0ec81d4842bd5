import { rm } from 'node:fs/promises'
import { cidToText } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { IpfsConnector } from '@ipfs-cluster/core/ipfs'
import { during } from '@ipfs-cluster/daemon'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { FollowerDirectory } from '../directory.ts'
import { findStore, storedPinset } from '../pinset/stored.ts'
import { readFormerPins, removeFormerPins } from './pins.ts'
import type { Removal } from './pins.ts'

export interface CleanupInit extends AbortOptions {
  readonly directory: FollowerDirectory
  readonly peerId: PeerId
  readonly ipfs: IpfsConnector
  readonly isEmbedded: boolean
  /** Absent if the follower is stopped. */
  readonly client: ClusterClient | undefined
}

/**
 * Removes the pins and the state of former clusters, except for the CIDs of the current cluster, which must be synced.
 *
 * @throws ExitError; the command can then be repeated
 */
export async function cleanUp(init: CleanupInit): Promise<Removal> {
  const { directory, peerId, ipfs, isEmbedded, client, signal } = init
  const pins = await readFormerPins(directory)
  for await (const { cid } of await currentPinset(init)) pins.delete(cidToText(cid))
  const removal = await during('unpinning the former content', () =>
    removeFormerPins(pins.values(), ipfs, { peerId: isEmbedded ? undefined : peerId, signal })
  )
  await rm(directory.former, { recursive: true, maxRetries: 3 })
  // If the cluster has added a removed CID meanwhile, the running follower still counts it as stored, so it is
  // recovered.
  const removed = new Set(removal.removed)
  if (client !== undefined) {
    for await (const { cid } of await currentPinset(init))
      if (removed.has(cidToText(cid))) await client.recover(cid, { local: true, signal })
  }
  if (isEmbedded) for await (const _ of ipfs.repoGc({ signal }));
  return removal
}

async function currentPinset({ directory, peerId, client, signal }: CleanupInit): Promise<AsyncIterable<Pin>> {
  if (client !== undefined) return client.allocations(['all'], { signal })
  const { location } = await findStore(directory)
  if (location === undefined) throw new ExitError('error : the follower has no pinset. Start it, and try again')
  return storedPinset(location, peerId)
}
