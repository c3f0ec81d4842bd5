import type { Alias, AliasVersion } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { hasCode } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'

/** Fetches an alias. Returns undefined if it does not exist yet. */
export async function findAlias(client: ClusterClient, name: string | undefined): Promise<Alias | undefined> {
  try {
    return name === undefined ? undefined : checkName(await client.aliases.get(name), name)
  } catch (error) {
    if (hasCode(error, 'ERR_UNKNOWN_ALIAS', 'ERR_NO_ROUTE')) return undefined
    throw error
  }
}

/** Returns the newest version with the given root that has not failed. */
export function versionWith(alias: Alias | undefined, root: CID | null | undefined): AliasVersion | undefined {
  return alias?.versions.find(({ cid, state }) => cid.equals(root) && state !== 'failed')
}

/** The sequence number in the ID of a version, such as `7-3f9a1c`. */
export function versionNumber(id: string): number {
  return Number.parseInt(id, 10)
}

/** Verifies that the peer returned the requested alias, because seen versions are stored under the returned name. */
function checkName(alias: Alias, requested: string): Alias {
  if (alias.name === requested || (!requested.includes(':') && alias.name.endsWith(`:${requested}`))) return alias
  throw new ExitError(`error : the peer returned another alias than ${requested}. Use another peer.`)
}
