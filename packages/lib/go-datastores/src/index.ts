/**
 * @packageDocumentation
 *
 * Reads the datastores in which Go peers keep their pinset: Pebble, Badger 3 and Badger 1.6. Files are opened for
 * reading only, and every checksum is verified. The database must not be in use.
 *
 * @example
 * for (const changes of readGoDatastore('pebble', '/home/me/.ipfs-cluster/pebble')) {
 *   for (const { key, value } of changes) console.log(key, value?.length ?? 'removed')
 * }
 */
import { readBadger1, readBadger3 } from './badger/index.ts'
import type { Change } from './change.ts'
import { readPebble } from './pebble/index.ts'

export type { Change } from './change.ts'
export { UnreadableDatastoreError } from './errors.ts'

const READERS = { pebble: readPebble, badger3: readBadger3, badger: readBadger1 } as const

/** Name of an engine, as in the `datastore` section of service.json. */
export type GoEngine = keyof typeof READERS

/**
 * Reads a datastore as a series of changes, which reproduce its content when they are applied in order to an empty
 * store. A key may occur more than once. Keys and values are returned as they were written.
 *
 * Each batch of up to some thousand changes is read synchronously: yield to the event loop between batches.
 *
 * @param location - directory of the database
 * @throws UnreadableDatastoreError at any time; discard all earlier changes then
 */
export function readGoDatastore(engine: GoEngine, location: string): Generator<readonly Change[]> {
  return READERS[engine](location)
}
