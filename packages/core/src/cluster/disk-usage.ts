import { statfs } from 'node:fs/promises'
import type { Datastore } from '@ipfs-cluster/datastore'

/** Sizes in bytes. */
export interface DiskUsage {
  /** Approximate size of the datastore, possibly without recent writes. */
  readonly datastore: number
  /** Room on its disk for this user. */
  readonly free: number
  /** Size of its disk. */
  readonly total: number
}

/** @param location - folder of the datastore */
export async function diskUsageOf(datastore: Pick<Datastore, 'approximateSize'>, location: string): Promise<DiskUsage> {
  const [size, { bavail, blocks, bsize }] = await Promise.all([
    datastore.approximateSize({ prefix: '/' }),
    statfs(location)
  ])
  return { datastore: size, free: bavail * bsize, total: blocks * bsize }
}
