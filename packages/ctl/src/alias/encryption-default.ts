import type { WhoAmI } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import { splitAliasName } from '@ipfs-cluster/snapshots/trust'
import { requireExtended } from '../connection/extended.ts'
import type { LocalAlias } from '../local-alias.ts'

/**
 * Returns the default of `--encrypt`, which is the setting of the caller. For an administrator who adds to the alias of
 * a user, the setting of that user also applies. The peer cannot disable encryption for an alias that this machine has
 * recorded as encrypted.
 */
export async function encryptsByDefault(
  client: ClusterClient,
  alias: LocalAlias | undefined,
  caller: WhoAmI | undefined
): Promise<boolean> {
  if ((await alias?.read())?.isEncrypted === true) return true
  const { owner } = splitAliasName(alias?.name ?? '')
  if (caller?.encrypt === true || owner === undefined || caller?.permissions.includes('admin:read') === false)
    return caller?.encrypt === true
  await requireExtended(client, 'deploy to an alias')
  return (await client.access.user(owner)).encrypt === true
}
