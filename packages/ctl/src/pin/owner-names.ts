import { controlKey, displayName, ownerLabels } from '@ipfs-cluster/api'
import type { GlobalPinInfo } from '@ipfs-cluster/api'
import { ApiError, batchesOf, flatten } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import pMap from 'p-map'

/** Parallel requests for the names in a table. */
const CONCURRENCY = 16

/** Like {@link withOwnerName}, for a listing. */
export function withOwnerNames(
  client: ClusterClient,
  infos: AsyncIterable<GlobalPinInfo>
): AsyncIterable<GlobalPinInfo> {
  async function* named(): AsyncGenerator<readonly GlobalPinInfo[], void, void> {
    for await (const batch of batchesOf(infos)) {
      const name = (info: GlobalPinInfo): Promise<GlobalPinInfo> => withOwnerName(client, info)
      yield batch.some(needsName) ? await pMap(batch, name, { concurrency: CONCURRENCY }) : batch
    }
  }
  return flatten(named())
}

function needsName({ name, metadata }: GlobalPinInfo): boolean {
  return name === '' && metadata?.[controlKey('isRequested')] !== undefined
}

/**
 * Names a pin that only users and aliases keep, as `pin ls` does: by the name that an owner gave it, or else by its
 * owners.
 */
export async function withOwnerName(client: ClusterClient, info: GlobalPinInfo): Promise<GlobalPinInfo> {
  if (!needsName(info)) return info
  try {
    const pin = await client.allocation(info.cid, { owners: true })
    return { ...info, name: displayName(pin) || ownerLabels(pin.owners) }
  } catch (error) {
    // The pin may have been removed meanwhile, so an API error leaves it unnamed.
    if (error instanceof ApiError) return info
    throw error
  }
}
