import { cidToText, parseJSON, Pin, tryParseCid, tryParseCidOrRootPath } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import { readLines } from '../../pin/lines.ts'
import type { Line } from '../../pin/lines.ts'
import { fieldsOf } from '../remote.ts'
import { entriesOfPin, entryOf, MAX_CID } from './entries.ts'
import type { Listing, SourcePin } from './interface.ts'

type Entries = (SourcePin | Error)[]

/** `CID [MODE] [NAME]`, as `ipfs pin ls --names` prints it. */
const TEXT_LINE = /^(\S+)(?:\s+(recursive|direct|indirect)(?!\S))?\s*(.*)$/s

/** `CID STATUS [NAME]`, as `ipfs pin remote ls` prints it. */
const REMOTE_LINE = /^(\S+)\t(?:queued|pinning|pinned|failed)(?:\t(.*))?$/s

/** Control characters, such as the tab before another column, and the trace of bytes that an earlier tool lost. */
const NOT_A_NAME = /[\p{Cc}\uFFFD]/u

/** Text after a CID that is more likely the columns of another tool than a name. */
const COLUMNS = [
  // This matches separators, comments, and the size of a directory in `ipfs ls`.
  /^(?:[|#,;:="']|->?\s)|\s\|\s|\s\s/,
  // This matches a size or a date before the name, as in `ipfs ls`.
  /^\d\S*\s|^\d+$/,
  // The next pattern matches a status, as in `ipfs pin verify`.
  /^(?:queued|pinning|pinned|unpinned|failed|ok|broken)(?!\S)/i,
  // The next pattern matches a mode in another position or spelling.
  /^(?:recursive|direct|indirect)(?:ly)?(?!\S)|\s(?:recursive|direct|indirect)$/i
]

/** Minimum length of a word that is tried as a CID. A failed attempt is slow. */
const MIN_CID = 32

/** Maximum length of a path or URL. Longer texts are not parsed, like long CIDs. */
const MAX_URL = 4 * MAX_CID

/** Maximum length of an indented object in characters, which is enough for 100,000 pins of Kubo. */
const MAX_OBJECT = 16 * 1024 * 1024
const OBJECT_TOO_LONG = 'the object exceeds 16 MiB. Put each entry on its own line, as "ipfs pin ls --stream" does'

const BRACES: Readonly<Record<string, number>> = { '{': 1, '}': -1 }

const FROM_CLUSTER = 'Use --from cluster=URL, or the output of "ipfs-cluster-service state export"'

/** Listings that lack the mode or the metadata of pins, or that need a conversion, with the reason to refuse each. */
const REFUSED: readonly (readonly [line: RegExp, reason: string])[] = [
  [/^added /, 'the output of "add" also lists the files inside directories. Use "add -Q", which prints only the root'],
  [/^\w+(?: \| .*(?: \| |:$)|:$)/, `the text output of ipfs-cluster-ctl is incomplete. ${FROM_CLUSTER}`],
  [/^\[/, `a JSON array is not supported. Put one object per line with: jq -c '.[]'`],
  [/^(?:"|[^\s,;{]*[,;])/, 'CSV is not supported. Convert each row to "CID NAME", and remove the header']
]

const PIN_KEYS = new Set(Object.values(Pin.fields).map(({ key }) => key))

/**
 * Lists a file with one pin per line, in the formats of docs/reference/pin-import.md#file-formats.
 *
 * @throws Error if the first line is invalid. After an unknown header, later lines could be valid by accident.
 */
export async function* listFile(input: AsyncIterable<string>): Listing {
  let isFirst = true
  for await (const { number, text } of joinObjects(readLines(input))) {
    for (const entry of entriesOfLine(text)) {
      const result = entry instanceof Error ? new Error(`line ${number}: ${entry.message}`) : entry
      if (isFirst && result instanceof Error) throw result
      yield result
    }
    isFirst = false
  }
}

/** Joins the lines of each indented JSON object, as `jq` prints it. */
async function* joinObjects(lines: AsyncIterable<Line>): AsyncGenerator<Line, void, void> {
  let object: Line | undefined
  let depth = 0
  for await (const line of lines) {
    if (object === undefined && line.text !== '{') {
      yield line
      continue
    }
    object = { ...(object ?? line), text: (object?.text ?? '') + line.text }
    if (object.text.length > MAX_OBJECT) throw new Error(`line ${object.number}: ${OBJECT_TOO_LONG}`)
    for (const [token] of line.text.matchAll(/"(?:[^"\\]|\\.)*"?|[{}]/g)) depth += BRACES[token] ?? 0
    if (depth > 0) continue
    yield object
    object = undefined
    depth = 0
  }
  if (object !== undefined) yield object
}

function entriesOfLine(text: string): Entries {
  try {
    const entries = /^\{./.test(text) ? entriesOfObject(text) : entriesOfText(text)
    const reason = entries[0] instanceof Error ? REFUSED.find(([line]) => line.test(text))?.[1] : undefined
    return reason === undefined ? entries : [new Error(reason)]
  } catch (error) {
    return [new Error(messageOf(error))]
  }
}

function entriesOfText(line: string): Entries {
  // Text from a web page can have no-break spaces. Unless one follows the CID, they belong to the name.
  const text = /^\S+\u00a0/.test(line) ? line.replaceAll('\u00a0', ' ') : line
  const remote = REMOTE_LINE.exec(text)
  if (remote !== null) {
    const [, cid, name = ''] = remote
    if (/[\\\t]/.test(name))
      return [new Error('the name has escapes or more columns. Use "ipfs pin remote ls --enc=json"')]
    return [namedEntry(cid, name, 'recursive')]
  }
  const [, first = '', mode, name = ''] = TEXT_LINE.exec(text) ?? []
  if (mode === 'indirect') return []
  const isPath = first.length <= MAX_URL && first.includes('/')
  const cid = isPath ? tryParseCidOrRootPath(first) : undefined
  const entry = namedEntry(cid === undefined ? first : cidToText(cid), name, mode === 'direct' ? mode : 'recursive')
  if (entry instanceof Error || mode !== undefined || !isAmbiguous(name)) return [entry]
  return [new Error('the text after the CID looks like several columns. If it is a name, write "CID recursive NAME"')]
}

function namedEntry(cid: string | undefined, name: string, mode: SourcePin['mode']): SourcePin | Error {
  const entry = entryOf(cid, name, { mode })
  if (entry instanceof Error || !NOT_A_NAME.test(name)) return entry
  return new Error('the name has a tab, a control character or invalid UTF-8. Write "CID NAME" on each line, in UTF-8')
}

function isAmbiguous(name: string): boolean {
  const [word = ''] = name.split(' ', 1)
  const isCid = word.length >= MIN_CID && word.length <= MAX_CID && tryParseCid(word) !== undefined
  return isCid || COLUMNS.some((pattern) => pattern.test(name))
}

function entriesOfObject(text: string): Entries {
  const json = parseJSON(text)
  const fields = fieldsOf(json)
  const { Keys, Cid, Type, Status, Name, cid, mode = 'recursive' } = fields
  // The next cases cover `ipfs pin ls --enc=json`, without and with --stream, and `ipfs pin remote ls --enc=json`.
  if (Object.keys(fields).length === 0) return []
  if (Keys === null || (typeof Keys === 'object' && !Array.isArray(Keys)))
    return Object.entries(fieldsOf(Keys)).flatMap(([key, pin]) => entriesOfKubo(key, pin))
  if (Cid !== undefined && Type !== undefined) return entriesOfKubo(Cid, fields)
  if (Cid !== undefined && Status !== undefined) return [entryOf(Cid, Name)]
  // Unknown keys are refused. Otherwise, other objects with a `cid`, such as a status or an added file, would become
  // recursive pins.
  const unknown = 'max_depth' in fields ? undefined : Object.keys(fields).find((key) => !PIN_KEYS.has(key))
  if (cid === undefined || unknown !== undefined) {
    throw new Error('the object is not a pin. Use only "cid", "name", "mode" and "metadata", or import from a URL')
  }
  if (mode !== 'recursive' && mode !== 'direct') throw new Error('invalid mode. Use "recursive" or "direct"')
  return [...entriesOfPin(Pin.fromJSON(json))]
}

function entriesOfKubo(cid: unknown, pin: unknown): Entries {
  const { Type, Name } = fieldsOf(pin)
  if (Type === 'recursive' || Type === 'direct') return [entryOf(cid, Name, { mode: Type })]
  // For a CID that was requested by name, the type is "indirect through ROOT".
  if (typeof Type === 'string' && Type.startsWith('indirect')) return []
  throw new Error('invalid Type. Use "recursive" or "direct"')
}
