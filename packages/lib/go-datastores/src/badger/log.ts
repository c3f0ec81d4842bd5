import type { DataFile } from '../data-file.ts'
import { damaged } from '../errors.ts'
import { MAX_ENTRY_HEADER } from './format.ts'
import type { BadgerFormat, LogEntry } from './format.ts'
import { compareVersions, Meta } from './version.ts'
import type { Version } from './version.ts'

/** Bytes per step when checking that the rest of a file is zero. */
const WINDOW = 64 * 1024

/** How the entries of a log are encoded. */
type EntryFormat = Pick<BadgerFormat, 'entryLength' | 'readEntry'>

/** Options of {@link readLog}. */
export interface LogOptions {
  format: EntryFormat
  /** Offset of the first entry. */
  start: number
  /** True if the log may end in a partial write, as after a power failure. */
  mayBeTorn: boolean
}

/**
 * Reads a log, without unfinished transactions (docs/dev/spec/datastores.md#51-both-versions). Values are read on
 * demand.
 *
 * @returns the entries in table order
 */
export function readLog(file: DataFile, { format, start, mayBeTorn }: LogOptions): Version[] {
  if (start > file.size) damaged(file.name, `the file ends at offset ${file.size}, before offset ${start}`)
  const found: Version[] = []
  let transaction: Version[] = []
  let at = start
  for (let entry = entryAt(file, at, format); entry !== undefined; entry = entryAt(file, at, format)) {
    const { key, version, meta, expiresAt } = entry
    const valueAt = at + entry.valueStart
    const length = entry.valueEnd - entry.valueStart
    const change = { key, version, meta, expiresAt, content: () => file.readAt(valueAt, length) }
    at += entry.length
    if ((meta & Meta.END_OF_TRANSACTION) !== 0) {
      // Entries with another version belong to an earlier, unfinished transaction.
      for (const one of transaction) if (one.version === version) found.push(one)
      transaction = []
    } else if ((meta & Meta.TRANSACTION) !== 0) transaction.push(change)
    else found.push(change)
  }
  requireEnd(file, at, format, mayBeTorn)
  return found.sort(compareVersions)
}

/** @returns undefined if there is no intact entry */
function entryAt(file: DataFile, at: number, format: EntryFormat): (LogEntry & { length: number }) | undefined {
  const length = format.entryLength(file.read(at, Math.min(MAX_ENTRY_HEADER, file.size - at)))
  if (length === undefined || at + length > file.size) return undefined
  const entry = format.readEntry(file.read(at, length))
  return entry && { ...entry, length }
}

/** Checks that only zeros follow the last entry, or a torn write without any intact entry after it. */
function requireEnd(file: DataFile, end: number, format: EntryFormat, mayBeTorn: boolean): void {
  const zeros = Buffer.alloc(WINDOW)
  for (let at = end; at < file.size; at += WINDOW) {
    const length = Math.min(WINDOW, file.size - at)
    if (file.read(at, length).equals(zeros.subarray(0, length))) continue
    if (!mayBeTorn) damaged(file.name, `an entry at ${end} does not match its checksum`)
    for (let i = at; i < at + length; i++) {
      if (entryAt(file, i, format) === undefined) continue
      damaged(file.name, `${i - end} bytes at ${end} do not match their checksums, and intact entries follow`)
    }
  }
}
