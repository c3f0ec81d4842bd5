import type { Alias } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { SnapshotError } from '../errors.ts'

/**
 * Returns the error that ends the download of an incomplete version, or undefined for a complete one.
 *
 * @param isCurrent - false if the reader has named a version, which may be a complete one with the same root
 */
export function incompleteVersion(alias: Alias | undefined, root: CID, isCurrent: boolean): SnapshotError | undefined {
  const ready = alias?.versions.filter(({ state }) => state === 'current' || state === 'previous') ?? []
  const matches = (isCurrent ? ready : (alias?.versions ?? [])).filter(({ cid }) => cid.equals(root))
  const [version] = matches
  if (version?.isIncomplete !== true) return undefined
  if (!isCurrent && matches.some(({ isIncomplete }) => isIncomplete !== true)) return undefined
  const complete = ready.find(({ isIncomplete }) => isIncomplete !== true)
  const advice =
    complete === undefined
      ? 'The alias has no complete version.'
      : `The newest complete version is @${alias?.name}@${complete.version}. To fill the gaps, get it into the same directory before the next "add".`
  const problem = `version ${version.version} is incomplete: it lacks the paths that its snapshot could not read`
  return new SnapshotError('ERR_INCOMPLETE_VERSION', problem, { advice })
}
