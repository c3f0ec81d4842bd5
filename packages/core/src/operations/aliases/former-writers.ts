/**
 * Remembers the keys that a user had when their write access ended (docs/dev/spec/encryption.md#former-writers). A peer
 * sees only the key IDs that writers declare. Pure.
 */
import { ClusterError } from '@ipfs-cluster/api'
import type { FormerWriter } from '@ipfs-cluster/api'
import type { History } from './history.ts'
import { isLive, versionId } from './version.ts'

/** The maximum number of key IDs, and of public keys, that are remembered of one user. */
const MAX_KEYS = 100

/** Describes a writer whose access ends now. @param publicKeys - those that the user has published */
export function formerWriterOf(name: string, { versions }: History, publicKeys: readonly string[]): FormerWriter {
  const declared = versions.filter(({ alias }) => alias.keyIds.length > 0)
  const live = declared.filter(isLive)
  // The user could have declared false IDs, so the newest version of another author counts too.
  const known = [live.find(({ alias }) => alias.author !== name), live[0]]
  const own = declared.filter(({ alias }) => alias.author === name)
  const newest = versions.find(isLive)
  const keyIds = [...known, ...own].flatMap((version) => version?.alias.keyIds ?? [])
  return { name, version: newest === undefined ? '' : versionId(newest), keyIds, publicKeys: [...publicKeys] }
}

/** Joins what is known of one user, latest first. A user keeps the keys of an earlier share. */
export function joinFormerWriters(...all: (FormerWriter | undefined)[]): FormerWriter | undefined {
  const known = all.filter((each) => each !== undefined)
  const union = (field: 'keyIds' | 'publicKeys'): string[] =>
    [...new Set(known.flatMap((each) => each[field]))].slice(0, MAX_KEYS)
  return known[0] && { ...known[0], keyIds: union('keyIds'), publicKeys: union('publicKeys') }
}

/**
 * Earlier releases declare no key IDs, and keep the key of a former writer. Until a version declares IDs, clients must
 * therefore look for that key in the newest version.
 */
export function withUndeclaredKeys(formerWriters: readonly FormerWriter[], { versions }: History): FormerWriter[] {
  const newest = versions.find(isLive)
  if (newest === undefined || versions.some(({ alias }) => alias.keyIds.length > 0)) return [...formerWriters]
  return formerWriters.map((each) => (each.keyIds.length > 0 ? each : { ...each, version: versionId(newest) }))
}

/**
 * Refuses what a client cannot: a run that began before the share ended, and the first version of an alias that is
 * created again.
 *
 * @throws ClusterError `ERR_ALIAS_CONFLICT` if a former writer has a key of the upload
 */
export function checkKeyIds(formerWriters: readonly FormerWriter[], keyIds: readonly string[] = []): void {
  const holder = formerWriters.find((each) => each.keyIds.some((id) => keyIds.includes(id)))
  if (holder === undefined) return
  throw new ClusterError(
    'ERR_ALIAS_CONFLICT',
    `${holder.name} is no longer a writer of the alias, but has its key. Create a key with "ipfs-cluster-ctl key add --key-file FILE", and pass that file to --key-file`
  )
}
