import { ClusterError } from '../errors.ts'
import { absentable, choice, text } from '../json/codec.ts'
import { cid } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'
import { LIMITS } from '../limits.ts'

/** A change to one path of a plain alias, without an upload. */
export interface AliasEdit extends Infer<typeof AliasEdit> {}
export const AliasEdit = struct('AliasEdit', {
  /**
   * `link` puts stored content at the path, `move` moves a file or directory to the path, and `remove` removes the path
   * recursively.
   */
  action: field('action', choice('an action', ['link', 'move', 'remove'] as const)),
  /** Path in the alias, such as `docs/index.html`. Missing parents are created. */
  path: field('path', text),
  /** Source of the edit: a CID or an IPFS path for `link`, or the current path in the alias for `move`. */
  source: optional('source', absentable(text)),
  /** Expected CID of the newest version. By default, the edit applies to whichever version is the newest. */
  ifCid: optional('if_cid', absentable(cid))
})

/**
 * Splits the path of an edit into its names.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` if the path is empty, too long or not UTF-8, or contains an empty name, `.`,
 *   `..` or a NUL character
 */
export function splitEditPath(path: string): string[] {
  const names = path.split('/')
  const problems: [isFound: boolean, text: string][] = [
    [/^\/*$/.test(path), 'is empty. Name a file or directory in the alias'],
    // An empty name is refused. Otherwise, an unset variable in a script would select the parent.
    [names.includes(''), 'has an empty name. Remove the extra slash'],
    [
      names.some((name) => new TextEncoder().encode(name).length > LIMITS.editName),
      `has a name of more than ${LIMITS.editName} bytes. Shorten it`
    ],
    [path.length > LIMITS.editPath, `has more than ${LIMITS.editPath} characters. Shorten it`],
    [names.length > LIMITS.editDepth, `has more than ${LIMITS.editDepth} names. Shorten it`],
    [names.includes('..') || names.includes('.'), 'contains "." or "..". Write it from the root of the alias'],
    [/[\0\p{Surrogate}]/u.test(path), 'is not UTF-8, or has a NUL character. Replace its directory instead']
  ]
  const problem = problems.find(([isFound]) => isFound)
  if (problem !== undefined) throw new ClusterError('ERR_BAD_REQUEST', `the path ${problem[1]}`)
  return names
}
