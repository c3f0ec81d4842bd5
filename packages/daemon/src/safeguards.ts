/** Notices for the safeguards that are off in a configuration of the Go release. */
import type { ServiceConfig } from '@ipfs-cluster/config'
import type { Logger } from '@ipfs-cluster/runtime'

export const REPAIR_IS_OFF =
  'repair is off: the replicas of a peer that is down are not replaced. To turn it on, set cluster.disable_repinning to false and cluster.repair.after to "10m"'

export const TRASH_IS_OFF =
  'the trash is off: removals cannot be undone. To turn it on, set cluster.trash_retention to "24h"'

export function logDisabledSafeguards({ cluster }: ServiceConfig, log: Logger): void {
  if (cluster.followerMode) return
  if (cluster.disableRepinning) log.info(REPAIR_IS_OFF)
  if ((cluster.trashRetention ?? 0) === 0) log.info(TRASH_IS_OFF)
}
