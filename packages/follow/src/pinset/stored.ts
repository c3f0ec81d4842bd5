import type { Pin } from '@ipfs-cluster/api'
import { crdt } from '@ipfs-cluster/core/consensus/crdt'
import { listViews } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { PinState, PinView } from '@ipfs-cluster/core/internal-do-not-import/state'
import { keyToText } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { findDatastore, findReopened } from '@ipfs-cluster/daemon'
import { levelDatastore } from '@ipfs-cluster/datastore'
import { nullLogger, stopAll } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import type { FollowerDirectory } from '../directory.ts'
import { baseConfig } from '../settings.ts'
import { readCopy } from '../template/load.ts'
import type { ListedPin } from './listed-pin.ts'

/** The datastore of a stopped peer. */
export interface Store {
  /** Directory of the LevelDB datastore; absent if there is none. */
  readonly location?: string
  /** Datastore of a Go peer that `run` has not migrated to LevelDB yet. */
  readonly goDatastore?: string
  /** Datastore that a Go peer has used since the last `run`, which makes {@link location} outdated. */
  readonly reopened?: string
}

/** Finds the datastore of a stopped peer, without creating one. */
export async function findStore(directory: FollowerDirectory): Promise<Store> {
  const config = (await readCopy(directory, undefined))?.config ?? baseConfig()
  const found = await findDatastore({ config, directory })
  const { location, exists, mustMigrate, named, unused } = found
  const reopened = await findReopened(directory, found)
  if (reopened !== undefined) return { location, reopened: reopened.location }
  if (exists) return { location }
  const goDatastore = mustMigrate ? named?.location : unused[0]
  return goDatastore === undefined ? {} : { goDatastore }
}

/** True if the follower has run before, with this release or the Go release. */
export async function hasStore(directory: FollowerDirectory): Promise<boolean> {
  const { location, goDatastore } = await findStore(directory)
  return (location ?? goDatastore) !== undefined
}

/**
 * Reads the pinset of a LevelDB datastore.
 *
 * @throws ClusterError `ERR_DATASTORE_LOCKED` while a peer uses it
 */
export function storedPinset(location: string, peerId: string): AsyncGenerator<Pin, void, undefined> {
  return readState(location, peerId, (state) => state.list())
}

/** Like {@link storedPinset}, in batches for the command `list`. */
export async function* offlinePinset(location: string, peerId: string): AsyncGenerator<ListedPin[], void, undefined> {
  for await (const views of readState(location, peerId, listViews)) yield views.map(offlinePin)
}

function offlinePin(view: PinView): ListedPin {
  return view.isDamaged
    ? { cid: keyToText(view.key), name: '', status: 'cluster_error', error: 'the stored pin cannot be read' }
    : { cid: view.cid, name: view.decodeName(), status: 'offline', error: '' }
}

async function* readState<T>(
  location: string,
  peerId: string,
  read: (state: PinState) => AsyncIterable<T>
): AsyncGenerator<T, void, undefined> {
  const datastore = levelDatastore({ location })
  const hooks = { onPut: () => {}, onDelete: () => {} }
  const consensus = crdt()({ peerId, datastore, hooks, logger: nullLogger })
  const components: Startable[] = [datastore, consensus]
  try {
    // `afterStart` is not called, because it would resume a join and drop the resulting unpin operations.
    for (const component of components) await component.start?.()
    yield* read(consensus.state)
  } finally {
    await stopAll(components)
  }
}
