import type { DataFile } from '../data-file.ts'
import type { Table } from './manifest.ts'
import type { Version } from './version.ts'

/** Maximum number of bytes before the key of an entry in a log. */
export const MAX_ENTRY_HEADER = 22

/** Maximum lengths of a key and a value in bytes. A longer one indicates damage. */
export const MAX_KEY = 65_536
export const MAX_VALUE = 32 * 1024 * 1024

/** Position of a value in a value log. */
export interface Pointer {
  readonly log: number
  /** Length of the whole entry in bytes. */
  readonly length: number
  readonly offset: number
}

/** An entry of a log or value log. */
export interface LogEntry extends Pick<Version, 'key' | 'version' | 'meta' | 'expiresAt'> {
  /** Offsets of the start and the end of the value, from the start of the entry. */
  readonly valueStart: number
  readonly valueEnd: number
}

/** The encodings that differ between Badger 1.6 and Badger 3. */
export interface BadgerFormat {
  /** Format version in the manifest. */
  readonly version: number
  /** File extension of the write-ahead logs. */
  readonly logEnding: string
  /** Reads a table in the order of its keys. */
  readTable(file: DataFile, table: Table): Generator<Version>
  /**
   * The length of an entry in a log.
   *
   * @param start - the first {@link MAX_ENTRY_HEADER} bytes of the entry, or fewer at the end of the file
   * @returns undefined if there is no entry
   */
  entryLength(start: Buffer): number | undefined
  /** Reads an entry; undefined if it does not match its checksum. */
  readEntry(bytes: Buffer): LogEntry | undefined
  readPointer(content: Buffer): Pointer
}
