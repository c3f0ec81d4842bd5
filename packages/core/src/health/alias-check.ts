import { cidToText, quote } from '@ipfs-cluster/api'
import type { Alias } from '@ipfs-cluster/api'
import { TAKEDOWN } from '../operations/requests/request-view.ts'
import type { ClusterCheck } from './interface.ts'
import { counted } from './names.ts'

/** Minutes after which a pending version counts as stuck. */
const STUCK_AFTER = 10

export const aliasCheck: ClusterCheck = {
  name: 'aliases',
  severity: 'warning',
  ok: 'no alias has a failed, stuck or forked update',
  isDisabled: ({ aliases }) => aliases.length === 0,
  find({ aliases }) {
    const [first, ...others] = aliases.filter((alias) => aliasProblem(alias) !== undefined)
    if (first === undefined) return undefined
    const more = others.length > 0 ? ` (and ${counted(others.length, 'other')})` : ''
    const [newest] = first.versions
    const fork = first.versions.find(({ isFork }) => isFork)
    if (fork !== undefined && updateProblem(first) === undefined)
      return {
        state: 'warning',
        text: `the alias ${quote(first.name)}${more} has forked`,
        detail: aliasProblem(first) ?? '',
        advice:
          `compare the versions with "ipfs-cluster-ctl alias diff ${first.name} ${fork.version}", repeat the changes that you need, ` +
          `and run "ipfs-cluster-ctl alias rm ${first.name}@${fork.version}"`
      }
    const fix =
      newest?.reason === TAKEDOWN
        ? `restore it with "ipfs-cluster-ctl trash restore ${cidToText(newest.cid)}" unless it was denied, roll back,`
        : 'fix the cause'
    return {
      state: 'warning',
      text: `the alias ${quote(first.name)}${more} ${first.cid === undefined ? 'serves no content' : 'is out of date'}`,
      detail: aliasProblem(first) ?? '',
      advice: `run "ipfs-cluster-ctl alias show ${first.name}", then ${fix} or deploy again`
    }
  }
}

/** Explains why an alias does not point to the content that its owner intends. */
export function aliasProblem(alias: Alias): string | undefined {
  const fork = alias.versions.find(({ isFork }) => isFork)
  return updateProblem(alias) ?? (fork && `the newest version lacks the concurrent changes of version ${fork.version}`)
}

function updateProblem({ follow, followError, versions: [newest] }: Alias): string | undefined {
  if (followError !== '') return `cannot follow ${follow?.path}: ${followError}`
  if (newest?.state === 'failed') return `version ${newest.version} has failed: ${newest.reason}`
  if (newest?.state !== 'pending' || Date.now() - newest.created.toMilliseconds() < STUCK_AFTER * 60_000)
    return undefined
  return `version ${newest.version} has been pending for more than ${STUCK_AFTER} minutes`
}
