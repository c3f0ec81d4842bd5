import type { Datastore } from '@ipfs-cluster/datastore'
import { diskSpace } from '@ipfs-cluster/runtime'

/** Disk usage of the datastore, in bytes. */
export interface DiskUsage {
  /** Approximate size of the datastore, possibly without recent writes. */
  readonly datastore: number
  /** Disk space that is available to this user. */
  readonly free: number
  /** Size of the disk. */
  readonly total: number
}

/**
 * @param location - directory of the datastore
 * @param raftDirectory - directory of the Raft log, whose disk is reported if it has less free space
 */
export async function diskUsageOf(
  datastore: Pick<Datastore, 'approximateSize'>,
  location: string,
  raftDirectory: string = location
): Promise<DiskUsage> {
  const [size, own, raft] = await Promise.all([
    datastore.approximateSize({ prefix: '/' }),
    diskSpace(location),
    diskSpace(raftDirectory)
  ])
  return { datastore: size, ...(raft.free < own.free ? raft : own) }
}

/** The state of the files of the datastore. */
export interface Disk {
  /** Undefined for a datastore without files. */
  usage(): Promise<DiskUsage | undefined>
  /** True until the tables that a large datastore has skipped at the start are verified. */
  hasUnverifiedTables(): boolean
  /** True if the datastore is corrupt and not rebuilt yet. */
  isDamaged(): boolean
}
