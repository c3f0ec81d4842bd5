import { controlKey, displayName, ownerLabels } from '@ipfs-cluster/api'
import type { GlobalPinInfo } from '@ipfs-cluster/api'
import { ApiError } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'

/**
 * Names a pin that only users and aliases keep, as `pin ls` does: by the name that an owner gave it, or else by its
 * owners.
 */
export async function withOwnerName(client: ClusterClient, info: GlobalPinInfo): Promise<GlobalPinInfo> {
  if (info.name !== '' || info.metadata?.[controlKey('isRequested')] === undefined) return info
  try {
    const pin = await client.allocation(info.cid, { owners: true })
    return { ...info, name: displayName(pin) || ownerLabels(pin.owners) }
  } catch (error) {
    // The pin may have been removed meanwhile, so an API error leaves it unnamed.
    if (error instanceof ApiError) return info
    throw error
  }
}
