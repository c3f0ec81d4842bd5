/**
 * @packageDocumentation
 *
 * The embedded store of a peer: an ordered map from text to bytes, on disk as LevelDB or in memory. Opens directories of
 * the Go release's `leveldb` datastore in place.
 *
 * @example
 * const datastore = levelDatastore({ location: '/home/me/.ipfs-cluster/leveldb' })
 * await datastore.open()
 * await datastore.put('/ts/example', new Uint8Array([1]), { sync: true })
 * for await (const chunk of datastore.keys({ prefix: '/ts/' })) console.log(chunk)
 * await datastore.close()
 */
import { ClassicDatastore } from './classic.ts'
import type { Datastore, FileDatastore, LevelDatastoreInit } from './interface.ts'
import { MemoryDatastore } from './memory.ts'

export { findDamage } from './damage.ts'
export { hasDatabase, isDatabaseFile, isOwnDatabase, rebuiltLocation, workLocation } from './database-files.ts'
export { isVolume } from './volume.ts'
export { isDamage } from './errors.ts'
export { FileMark } from './high-water-mark.ts'
export type * from './interface.ts'
export { liveKeys } from './live-scan.ts'
export { DHT_PREFIX, OWN_PREFIX } from './prefixes.ts'
export { salvage } from './salvage.ts'

/** Creates a store in a LevelDB directory. It has to be opened. */
export function levelDatastore(init: LevelDatastoreInit): FileDatastore {
  return new ClassicDatastore(init)
}

/** Creates a store in memory, for tests and for state that is rebuilt at every start. */
export function memoryDatastore(): Datastore {
  return new MemoryDatastore()
}
