import { ClusterError } from '../errors.ts'
import { absentable, choice, text } from '../json/codec.ts'
import { cid } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** Characters and names of the path of an edit. */
const MAX_PATH = { length: 4096, names: 256 }

/** A change of one path of a plain alias that uploads nothing. */
export interface AliasEdit extends Infer<typeof AliasEdit> {}
export const AliasEdit = struct('AliasEdit', {
  /** `link` puts stored content at the path, `move` moves a file or directory to it, and `remove` removes it with all below. */
  action: field('action', choice('an action', ['link', 'move', 'remove'] as const)),
  /** Path in the alias, such as `docs/index.html`. Missing parents are created. */
  path: field('path', text),
  /** For `link`, a CID or an IPFS path. For `move`, the present path in the alias. */
  source: optional('source', absentable(text)),
  /** CID that the newest version must have. By default, the edit applies to whichever version is the newest. */
  ifCid: optional('if_cid', absentable(cid))
})

/** Bytes of a name that common file systems can restore. */
const MAX_NAME = 255

/**
 * Splits the path of an edit into its names.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` if it is empty, too long or not UTF-8, or has an empty name, `.`, `..` or a NUL character
 */
export function splitEditPath(path: string): string[] {
  const names = path.split('/')
  const problems: [isFound: boolean, text: string][] = [
    [/^\/*$/.test(path), 'is empty. Name a file or directory in the alias'],
    // An unset variable in a script would otherwise select the parent.
    [names.includes(''), 'has an empty name. Remove the extra slash'],
    [
      names.some((name) => new TextEncoder().encode(name).length > MAX_NAME),
      `has a name of more than ${MAX_NAME} bytes. Shorten it`
    ],
    [path.length > MAX_PATH.length, `has more than ${MAX_PATH.length} characters. Shorten it`],
    [names.length > MAX_PATH.names, `has more than ${MAX_PATH.names} names. Shorten it`],
    [names.includes('..') || names.includes('.'), 'contains "." or "..". Write it from the root of the alias'],
    [/[\0\p{Surrogate}]/u.test(path), 'is not UTF-8, or has a NUL character. Replace its directory instead']
  ]
  const problem = problems.find(([isFound]) => isFound)
  if (problem !== undefined) throw new ClusterError('ERR_BAD_REQUEST', `the path ${problem[1]}`)
  return names
}
