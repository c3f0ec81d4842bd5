import type { Alias, AliasVersion } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { SnapshotError } from '../errors.ts'
import type { Tree } from './interface.ts'

/**
 * Returns the error that ends the download of an incomplete version, or undefined for a complete one.
 *
 * @param isCurrent - false if the reader has named a version, which may be a complete one with the same root
 */
export function incompleteVersion(alias: Alias | undefined, tree: Tree, isCurrent: boolean): SnapshotError | undefined {
  const listed = listedAsIncomplete(alias, tree.root, isCurrent)
  // Unlike the list of versions, an encrypted index is beyond the reach of a peer.
  if (listed !== undefined || tree.isIncomplete !== true) return listed
  const problem = 'the snapshot is incomplete: it lacks the paths that its writer could not read'
  return new SnapshotError('ERR_INCOMPLETE_VERSION', problem)
}

/** Returns an alias in which a root is only incomplete. A copy in another alias lacks the same paths, but not the mark. */
export function aliasOfIncomplete(aliases: readonly Alias[], root: CID): Alias | undefined {
  return aliases.find((alias) => listedAsIncomplete(alias, root, false) !== undefined)
}

function listedAsIncomplete(alias: Alias | undefined, root: CID, isCurrent: boolean): SnapshotError | undefined {
  const matches = (isCurrent ? readyVersions(alias) : (alias?.versions ?? [])).filter(({ cid }) => cid.equals(root))
  const [version] = matches
  if (version?.isIncomplete !== true) return undefined
  if (!isCurrent && matches.some(({ isIncomplete }) => isIncomplete !== true)) return undefined
  const complete = newestComplete(alias)
  const advice =
    complete === undefined
      ? 'The alias has no complete version.'
      : `The newest complete version is @${alias?.name}@${complete.version}. To fill the gaps, get it into the same directory before the next "add".`
  const problem = `version ${version.version} is incomplete: it lacks the paths that its snapshot could not read`
  return new SnapshotError('ERR_INCOMPLETE_VERSION', problem, { advice })
}

/** Returns the newest version that has reached its replicas, and lacks no path. */
export function newestComplete(alias: Alias | undefined): AliasVersion | undefined {
  return readyVersions(alias).find(({ isIncomplete }) => isIncomplete !== true)
}

function readyVersions(alias: Alias | undefined): AliasVersion[] {
  return alias?.versions.filter(({ state }) => state === 'current' || state === 'previous') ?? []
}
