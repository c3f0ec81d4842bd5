import { ClusterError, readableSize } from '@ipfs-cluster/api'
import type { IpfsRepoStat } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { DEFAULT_METRIC_TTL } from './defaults.ts'
import { isInt64 } from './int64.ts'
import type { Informer, Reading } from './interface.ts'

/** The value with which Kubo reports that there is no limit. */
const NO_LIMIT = 2n ** 64n - 1n

/** Weight of unlimited space. It exceeds any disk, yet the sum of a thousand such weights fits an int64. */
const UNLIMITED_WEIGHT = 2n ** 53n

/** Settings of the disk informer: section `informer.disk` of service.json. */
export interface DiskInformerInit {
  /**
   * Milliseconds for which a reading is valid.
   *
   * @default 30_000
   */
  metricTtl?: number
  /**
   * Selects whether the informer reports free or used space.
   *
   * @default 'freespace'
   */
  metricType?: 'freespace' | 'reposize'
}

export interface DiskInformerComponents {
  ipfs: { repoStat(options?: AbortOptions): Promise<IpfsRepoStat> }
  /** The share of a volunteer. Its budget caps the free space, so that a large disk does not attract allocations. */
  share?: { readonly allocatable: number } | undefined
}

/** Measures the disk space of the IPFS node. A full node reports nothing, so that it gets no pins. */
export function diskInformer(init: DiskInformerInit = {}): (components: DiskInformerComponents) => Informer {
  const { metricTtl = DEFAULT_METRIC_TTL, metricType = 'freespace' } = init
  const read = metricType === 'freespace' ? freeSpace : repoSize
  return ({ ipfs, share }) => ({
    name: 'disk',
    ttl: metricTtl,
    read: async (options) => [read(withinBudget(await ipfs.repoStat(options), share?.allocatable))]
  })
}

/**
 * Caps the free space of a volunteer by its budget. Leaves at least one byte, because a volunteer accepts allocations
 * beyond its budget and so is not full.
 */
export function withinBudget(stat: IpfsRepoStat, allocatable: number | undefined): IpfsRepoStat {
  if (allocatable === undefined) return stat
  const storageMax = stat.repoSize + BigInt(Math.max(1, allocatable))
  return storageMax < stat.storageMax ? { ...stat, storageMax } : stat
}

function freeSpace({ repoSize, storageMax }: IpfsRepoStat): Reading {
  const free = storageMax - repoSize
  if (storageMax === NO_LIMIT) return { name: 'freespace', value: String(free), weight: UNLIMITED_WEIGHT }
  if (free <= 0n) {
    throw new ClusterError(
      'ERR_IPFS',
      `the IPFS node is full: ${readableSize(Number(repoSize))} of ${readableSize(Number(storageMax))} are used. Free disk space, ` +
        'or raise limits.storage (with Kubo, also Datastore.StorageMax)'
    )
  }
  if (!isInt64(free)) throw impossible(`${free} bytes free`)
  return { name: 'freespace', value: String(free), weight: free }
}

function repoSize({ repoSize: size }: IpfsRepoStat): Reading {
  if (size < 0n || !isInt64(size)) throw impossible(`${size} bytes used`)
  return { name: 'reposize', value: String(size), weight: -size }
}

function impossible(what: string): ClusterError {
  return new ClusterError('ERR_IPFS', `the IPFS node reported an invalid value: ${what}`)
}
