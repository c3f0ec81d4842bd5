import { MIN_FREE_BYTES } from './defaults.ts'

/** Row of a level in LevelDB's statistics: level, number of tables, and their size in MiB. */
const LEVEL_ROW = /^ +(\d+) +(\d+) +(\d+) /gm
const MIB = 1024 * 1024

/** Limits for a compaction, in bytes. */
export interface CompactionLimits {
  /** Tables that are larger come from an import. */
  readonly maxTableSize: number
  readonly freeBytes: number
}

/**
 * True if level 0 has tables of an import, and the disk has space for a copy of all tables: a compaction that fills the disk
 * leaves its output behind, and the store cannot be opened until there is disk space again.
 *
 * @param stats - the property `leveldb.stats`
 */
export function shouldCompact(stats: string, { maxTableSize, freeBytes }: CompactionLimits): boolean {
  const levels = Array.from(stats.matchAll(LEVEL_ROW), ([, level, tables, size]) => ({
    isFirst: level === '0',
    tables: Number(tables),
    bytes: Number(size) * MIB
  }))
  const size = levels.reduce((sum, { bytes }) => sum + bytes, 0)
  const hasLargeTables = levels.some(({ isFirst, tables, bytes }) => isFirst && bytes > tables * maxTableSize)
  return hasLargeTables && freeBytes >= size + MIN_FREE_BYTES
}
