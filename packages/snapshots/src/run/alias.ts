/** Asks the peer about itself and about an alias. */
import type { Alias, AliasVersion, WhoAmI } from '@ipfs-cluster/api'
import { ApiError, hasCode } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { SnapshotError } from '../errors.ts'
import { splitAliasName } from '../trust/record.ts'

/**
 * @param ability - the feature that the Go release lacks or would ignore, such as `deploy to an alias`
 * @throws SnapshotError `ERR_GO_PEER`
 */
export async function requireExtended(client: ClusterClient, ability: string, signal?: AbortSignal): Promise<void> {
  if (await client.isExtended({ signal })) return
  throw new SnapshotError('ERR_GO_PEER', `this peer runs the Go release, which cannot ${ability}`)
}

/** Fetches an alias. Returns undefined if it does not exist yet. */
export async function findAlias(client: ClusterClient, name: string, signal?: AbortSignal): Promise<Alias | undefined> {
  try {
    return checkName(await client.aliases.get(name, { signal }), name)
  } catch (error) {
    if (hasCode(error, 'ERR_UNKNOWN_ALIAS', 'ERR_NO_ROUTE')) return undefined
    throw error
  }
}

/** Like {@link findAlias}, but also undefined for a token that can read content, and cannot list versions. */
export function listVersions(client: ClusterClient, name: string, signal?: AbortSignal): Promise<Alias | undefined> {
  return findAlias(client, name, signal).catch((error: unknown) => {
    if (!(error instanceof ApiError && error.status === 403)) throw error
    return undefined
  })
}

/** Returns the aliases that have a version with this root. Empty if the token or the peer cannot list aliases. */
export async function aliasesWith(client: ClusterClient, cid: CID, signal?: AbortSignal): Promise<Alias[]> {
  const aliases = await client.aliases.list({ cid, signal }).catch((error: unknown) => {
    if (!(error instanceof ApiError && [403, 404].includes(error.status))) throw error
    return []
  })
  // Earlier releases ignore the filter.
  return aliases.filter(({ versions }) => versions.some((version) => version.cid.equals(cid)))
}

/** Returns the user of the token, or undefined for other credentials. */
export async function callerOf(client: ClusterClient, signal?: AbortSignal): Promise<WhoAmI | undefined> {
  return client.hasUserToken ? client.access.whoami({ signal }) : undefined
}

/** Returns the `OWNER` in the name of an alias, or else the caller. Empty for an alias of the operators. */
export function ownerOf(name: string, caller: WhoAmI | undefined): string {
  return splitAliasName(name).owner ?? (caller?.role === 'user' ? caller.name : '')
}

/** True if the name of an alias begins with an owner who is not the caller. */
export function isOfOtherUser(name: string, caller: WhoAmI | undefined): boolean {
  const { owner } = splitAliasName(name)
  return owner !== undefined && owner !== caller?.name
}

/** Returns the versions that have not failed, newest first. */
export function liveVersions(alias: Alias | undefined): AliasVersion[] {
  return alias?.versions.filter(({ state }) => state !== 'failed') ?? []
}

/** Returns the newest version with the given root that has not failed. */
export function versionWith(alias: Alias | undefined, root: CID | undefined): AliasVersion | undefined {
  return liveVersions(alias).find(({ cid }) => cid.equals(root))
}

/** The sequence number in the ID of a version, such as `7-3f9a1c`. */
export function versionNumber(id: string): number {
  return Number.parseInt(id, 10)
}

/** Verifies that the peer returned the requested alias, because working copies are recorded under the returned name. */
function checkName(alias: Alias, requested: string): Alias {
  if (alias.name === requested || (!requested.includes(':') && alias.name.endsWith(`:${requested}`))) return alias
  throw new SnapshotError('ERR_FAILED', `the peer returned another alias than ${requested}. Use another peer.`)
}
