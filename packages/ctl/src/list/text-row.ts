/** Reads the lines of text lists: `CID [MODE] [NAME]`, and the output of `ipfs pin remote ls`. */
import { tryParseCid } from '@ipfs-cluster/api'
import type { PinMode } from '@ipfs-cluster/api'
import { MAX_CID } from './row.ts'
import type { ListedPin, ListOptions } from './row.ts'
import { isPathLike, readTarget, rootOf } from './target.ts'

/** `CID [MODE] [NAME]`, as `ipfs pin ls --names` prints it. */
const TEXT_LINE = /^(\S+)(?:\s+(recursive|direct|indirect)(?!\S))?\s*(.*)$/s

/** `CID STATUS [NAME]`, as `ipfs pin remote ls` prints it. */
const REMOTE_LINE = /^(\S+)\t(?:queued|pinning|pinned|failed)(?:\t(.*))?$/s

/** Control characters, such as the tab before another column, and the trace of bytes that an earlier tool lost. */
const NOT_A_NAME = /[\p{Cc}\uFFFD]/u

/** Text after a CID that is more likely the columns of another tool than a name. */
const COLUMNS = [
  // Separators, comments, and the size of a directory in `ipfs ls`.
  /^(?:[|#,;:="']|->?\s)|\s\|\s|\s\s/,
  // A size or a date before the name, as in `ipfs ls`.
  /^\d\S*\s|^\d+$/,
  // A status, as in `ipfs pin verify`.
  /^(?:queued|pinning|pinned|unpinned|failed|ok|broken)(?!\S)/i,
  // A mode in another position or spelling.
  /^(?:recursive|direct|indirect)(?:ly)?(?!\S)|\s(?:recursive|direct|indirect)$/i
]

/** Minimum length of a word that is tried as a CID. A failed attempt is slow. */
const MIN_CID = 32

/** Better explanations for some invalid lines. */
const ADVICE: readonly (readonly [line: RegExp, reason: string])[] = [
  [/^added /, 'the output of "add" also lists the files inside directories. Use "add -Q", which prints only the root'],
  [/^\w+(?: \| .*(?: \| |:$)|:$)/, 'the text output of ipfs-cluster-ctl is incomplete. Use "pin ls --enc csv"'],
  [/^\[/, `a JSON array is not supported. Put one object per line with: jq -c '.[]'`],
  [/^(?:"|[^\s,;{]*[,;])/, 'CSV needs a header above its first row, with a column named "cid"']
]

/** @returns no pin for an indirect one */
export function readTextRow(line: string, options: ListOptions): ListedPin[] {
  try {
    // Text from a web page can have no-break spaces. Unless one follows the CID, they belong to the name.
    return readWords(/^\S+\u00a0/.test(line) ? line.replaceAll('\u00a0', ' ') : line, line, options)
  } catch (cause) {
    const advice = ADVICE.find(([pattern]) => pattern.test(line))?.[1]
    throw advice === undefined ? cause : new Error(advice, { cause })
  }
}

function readWords(text: string, line: string, options: ListOptions): ListedPin[] {
  const [, first = '', mode, name = ''] = TEXT_LINE.exec(text) ?? []
  // The name of a file can contain spaces, so a path takes the whole line.
  if (options.hasPaths === true && isPathLike(first) && (first.endsWith('/') || rootOf(first) === undefined))
    return [{ target: readTarget(line, options), options: {} }]
  const [, remote, remoteName = ''] = REMOTE_LINE.exec(text) ?? []
  if (remote !== undefined) {
    if (/[\\\t]/.test(remoteName))
      throw new Error('the name has escapes or more columns. Use "ipfs pin remote ls --enc=json"')
    return [namedPin(remote, remoteName)]
  }
  if (mode === 'indirect') return []
  const pin = namedPin(first, name, mode as PinMode | undefined)
  if (mode !== undefined || !isAmbiguous(name)) return [pin]
  throw new Error('the text after the CID looks like several columns. If it is a name, write "CID recursive NAME"')
}

function namedPin(text: string, name: string, mode?: PinMode): ListedPin {
  const target = readTarget(text, {})
  if (!NOT_A_NAME.test(name)) return { target, options: { ...(name !== '' && { name }), ...(mode && { mode }) } }
  throw new Error('the name has a tab, a control character or invalid UTF-8. Write "CID NAME" on each line, in UTF-8')
}

function isAmbiguous(name: string): boolean {
  const [word = ''] = name.split(' ', 1)
  const isCid = word.length >= MIN_CID && word.length <= MAX_CID && tryParseCid(word) !== undefined
  return isCid || COLUMNS.some((pattern) => pattern.test(name))
}
