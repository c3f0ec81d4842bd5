import type { Write } from '@ipfs-cluster/datastore'
import type { CrdtKeys } from './keys.ts'
import { encodeVarint } from './varint.ts'

/** Layout version written by the Go release v1.1.6 and by this program. */
export const VERSION = 1

/**
 * The version of a store whose old blocks are deleted. The Go release must not open such a store: it would merge the
 * blocks again without their tombstones. It accepts any number, but fails on this incomplete varint (go-ds-crdt v0.6.8,
 * `getVersion`).
 */
const PRUNED_VERSION = Buffer.of(0xff)

export function isPrunedVersion(stored: Uint8Array | undefined): boolean {
  return stored !== undefined && PRUNED_VERSION.equals(stored)
}

export function versionWrite(keys: CrdtKeys, isPruned: boolean): Write {
  return { type: 'put', key: keys.version, value: isPruned ? PRUNED_VERSION : encodeVarint(VERSION + 1) }
}
