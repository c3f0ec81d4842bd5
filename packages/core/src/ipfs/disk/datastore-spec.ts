/** Reads `Datastore.Spec` of Kubo (https://github.com/ipfs/kubo/blob/master/docs/datastores.md). */

/** Makes a Kubo sync its blocks. `sync` is not in the file `datastore_spec`, so an existing repository accepts the change. */
export const KUBO_SYNC_STEP: string =
  `run: ipfs config --json Datastore.Spec "$(ipfs config Datastore.Spec | sed '/"sync"/s/false/true/')" ` +
  'and then restart Kubo'

/** The datastore that holds the blocks of a Kubo. */
export interface BlockDatastore {
  /** The directory, which can be relative to the repository. Set only for flatfs, which has a file for each block. */
  readonly flatfsPath: string | undefined
  /** True if the blocks of a pin are on disk when Kubo confirms it. */
  readonly isSynced: boolean
}

interface Spec {
  type?: unknown
  mounts?: Spec[]
  mountpoint?: unknown
  child?: Spec
  path?: unknown
  sync?: unknown
  disableWAL?: unknown
}

/**
 * Kubo calls `Sync` on its datastore for each pin. Badger and Pebble then sync their logs, and LevelDB syncs each write.
 * In flatfs, that call does nothing.
 */
export function blockDatastoreOf(value: unknown): BlockDatastore {
  const { type, mounts, child, path, sync, disableWAL }: Spec = value ?? {}
  if (type === 'flatfs') return { flatfsPath: String(path), isSynced: sync === true }
  if (child !== undefined) return blockDatastoreOf(child)
  if (!Array.isArray(mounts)) return { flatfsPath: undefined, isSynced: disableWAL !== true }
  const at = (point: string): Spec | undefined => mounts.find(({ mountpoint }) => mountpoint === point)
  return blockDatastoreOf(at('/blocks') ?? at('/'))
}
