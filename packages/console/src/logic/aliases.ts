import type { Alias, AliasVersion, Time, WhoAmI } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'

/** The caller's level of access to an alias. The caller's token can restrict it further. */
type AliasAccess = 'own' | 'write' | 'read'

/** Returns the caller's access to an alias. Only the role `user` is limited to its own and shared aliases. */
export function accessTo({ name, writers }: Alias, caller: WhoAmI | undefined): AliasAccess {
  if (caller?.role !== 'user' || name.startsWith(`${caller.name}:`)) return 'own'
  return writers.includes(caller.name) ? 'write' : 'read'
}

/** Returns the version that an edit changes, which may still be pending. */
export function newestVersion({ versions }: Alias): AliasVersion | undefined {
  return versions.find(({ state }) => state !== 'failed')
}

/** Formats a time in UTC. Retention counts days in UTC, so a local time would contradict it. */
export function utcTime(time: Time): string {
  return `${new Date(time.toMilliseconds()).toISOString().slice(0, 16).replace('T', ' ')} UTC`
}

/** A version together with its alias. */
export interface NamedVersion {
  readonly alias: Alias
  readonly version: AliasVersion
}

/** Returns the aliases that have a live version with a matching root, each with the newest such version. */
export function versionsWith(aliases: readonly Alias[], matches: (cid: CID) => boolean): NamedVersion[] {
  return aliases.flatMap((alias) => {
    const version = alias.versions.find(({ state, cid }) => state !== 'failed' && matches(cid))
    return version === undefined ? [] : [{ alias, version }]
  })
}

/** The message for a deployment. Content that the alias has already adds no version. */
export function deployedText(
  before: Alias | undefined,
  cid: CID | undefined,
  added = 'Version added. The alias switches when the content is replicated.'
): string {
  return before && newestVersion(before)?.cid.equals(cid)
    ? `The alias ${before.name} already has this content, so no version was added.`
    : added
}

/**
 * The title of a pin, and a note. The name of an edit describes a change rather than the content, so it comes second.
 */
export function pinLabels(name: string, [first]: readonly NamedVersion[]): [title: string, note: string] {
  if (first === undefined) return [name, '']
  const label = `${first.alias.name}, ${utcTime(first.version.created)}`
  return name === '' || first.version.isEdit === true ? [label, name] : [name, label]
}

/** The command that opens an encrypted version on the computer of the user. */
export function serveCommand({ alias, version: { version } }: NamedVersion): string {
  return `ipfs-cluster-ctl alias serve ${alias.name}${version === alias.version ? '' : `@${version}`}`
}
