/** Verifies the file of `records export` of fe4d6e92, which has one record on each line, and no checksum. */
import { parseJSON } from '@ipfs-cluster/api'
import type { JsonObject } from '@ipfs-cluster/api'

/** The first bytes of the file. */
export const RECORDS_START = '{"key":"'

export const RECORDS_WARNING =
  '"records export" left out the pinset and a checksum. Unless you have run "ipfs-cluster-service state import FILE", ' +
  'requested content is pinned with the default options'

/** True if the last line is a complete record. */
export function endsWithRecord(line: Buffer): boolean {
  try {
    const { key, value } = parseJSON(line.toString()) as JsonObject
    return typeof key === 'string' && typeof value === 'string'
  } catch {
    return false
  }
}
