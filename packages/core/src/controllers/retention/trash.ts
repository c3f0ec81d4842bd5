/**
 * Purges the trash of this peer.
 *
 * States: an entry is *due* after `trash_retention` of running time, or after a takedown. Above a watermark, entries
 * are also purged early on a Kubo node. The embedded node requests that purge itself, after it has dropped its cached
 * blocks.
 *
 * Invariant: content that is in the pinset again stays pinned. No garbage collection is started.
 *
 * Restart: the entries and the running time are in ledgers.
 */
import type { IpfsConnector } from '../../ipfs/index.ts'
import type { Logger } from '@ipfs-cluster/runtime'
import { pauseAfterScan } from '@ipfs-cluster/runtime'
import type { Capacity } from '../../ipfs/index.ts'
import type { LocalTrash } from '../../tracker/trash/local-trash.ts'
import type { Controller } from '../runtime/interface.ts'

/** Percent of the capacity above which trash is purged early. This is Kubo's default for `StorageGCWatermark`. */
const WATERMARK = 90n

/** Bounds of the milliseconds between two scans of a small trash. */
const INTERVAL = { min: 1000, max: 30_000 }

export interface TrashControllerComponents {
  log: Logger
  localTrash: LocalTrash
  ipfs: Pick<IpfsConnector, 'repoStat'>
  capacity: Pick<Capacity, 'reclaimsTrash'>
}

export function trashController({ log, localTrash, ipfs, capacity }: TrashControllerComponents): Controller {
  const interval = Math.max(INTERVAL.min, Math.min(INTERVAL.max, localTrash.retention / 10 || Infinity))
  let duration = 0
  return {
    name: 'trash',
    isLocal: true,
    get resyncInterval() {
      return pauseAfterScan(interval, duration)
    },
    async *keys({ signal }) {
      const start = performance.now()
      yield* localTrash.survey({ signal })
      duration = performance.now() - start
      if (capacity.reclaimsTrash || localTrash.usage.pins === 0) return
      const { repoSize, storageMax } = await ipfs.repoStat({ signal })
      const excess = Number(repoSize - (storageMax * WATERMARK) / 100n)
      if (excess > 0 && (await localTrash.evict(excess, { signal })))
        log.warn(`purged trash early: the IPFS node is more than ${WATERMARK}% full. Run "ipfs-cluster-ctl ipfs gc"`)
    },
    reconcile: async (key, { signal }) => void (await localTrash.purge(key, { ifDue: true, signal }))
  }
}
