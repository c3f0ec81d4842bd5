/** Format 1 stores each file as one age file, without compression (docs/dev/spec/encryption.md#format-1). Pure. */
import { hash } from 'node:crypto'
import type { DirectoryFormat } from '../format/directory-format.ts'
import { checkLineCount, checkOrder, malformed, parseEntry, parseIndex, placeOf } from '../format/pages.ts'
import type { EntryRow } from '../format/pages.ts'
import { splitAliasName } from '../trust/record.ts'

const HEAD = /^ipfs-cluster-index 1\nalias\t([^\t\n]*)\n(counter\t\d+)\n(key\t\w+)\n(options\t[^\t\n]*)\nroot\t/

/** The fields of a page line that precede its first path. */
const PAGE_LINE = /\npage(?:\t[^\t\n]*){3}/g

/** The fields of a row before the name of its age file, that name, and the fields after it. */
const ROW = /^((?:[^\t]*\t){7})(-|[0-9a-f]{32})\t([^]*)$/

export const FORMAT_1: DirectoryFormat = {
  number: 1,
  decodeIndex(plaintext) {
    const text = Buffer.from(plaintext).toString()
    checkLineCount(text)
    const [head, alias = '', counter, key = '', options] = HEAD.exec(text) ?? []
    if (head === undefined) throw malformed('the index has an unknown format')
    const converted = [
      'ipfs-cluster-index 4',
      `alias\t${alias}`,
      `owner\t${splitAliasName(alias).owner ?? ''}`,
      // All versions of an alias have the same page key, so each machine derives the same history from it.
      `history\t${hash('sha256', key).slice(0, 32)}`,
      counter,
      'time\t0',
      'incomplete\t0',
      key,
      options,
      `root\tdirectory\t${text.slice(head.length).replace(PAGE_LINE, `$&\t${'0'.repeat(64)}\t0`)}`
    ]
    return { text, index: parseIndex(converted.join('\n'), []).index }
  },
  decodePage(plaintext) {
    const text = Buffer.from(plaintext).toString()
    const [header, ...lines] = text.split('\n')
    if (header !== 'ipfs-cluster-page 1' || lines.pop() !== '') throw malformed('the page has an unknown format')
    const rows = lines.map(parseRow)
    checkOrder(rows.map(placeOf))
    return { text, rows }
  }
}

/**
 * Parses a row of format 1. The `piece` of a file is its whole age file, which can have any size.
 *
 * @throws SnapshotError if the line is invalid
 */
export function parseRow(line: string): EntryRow {
  const [, before = '', name = '', after = ''] = ROW.exec(line) ?? []
  const row = parseEntry(`${before}-\t-\t-\t-\t${after}`)
  if (row === undefined || (row.sha256 === undefined) !== (name === '-')) throw malformed('a row is invalid')
  return row.sha256 === undefined ? row : { ...row, piece: { name, size: row.size, sha256: row.sha256 }, offset: 0 }
}
