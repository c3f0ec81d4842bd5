import { rm } from 'node:fs/promises'
import { copyIntact } from '@ipfs-cluster/leveldb-verify'
import type { CopyOptions } from '@ipfs-cluster/leveldb-verify'
import { ClassicLevel } from 'classic-level'
import { ClassicDatastore } from './classic.ts'
import { workLocation } from './database-files.ts'
import type { DatastoreReader } from './interface.ts'

/**
 * Reads the intact entries of a damaged store from a temporary copy, without changing its files. Batches
 * may be incomplete, and deleted entries may reappear.
 *
 * @param isProven - true if the entry proves its own integrity; such entries are also read from damaged blocks
 */
export async function salvage<T>(
  location: string,
  isProven: (key: string, value: Uint8Array) => boolean,
  read: (store: DatastoreReader) => Promise<T>
): Promise<T> {
  const copy = workLocation(location, 'intact')
  const options: CopyOptions = { isProven: (key, value) => isProven(Buffer.from(key).toString(), value) }
  await rm(copy, { recursive: true, force: true })
  try {
    await copyIntact(location, copy, options)
    await ClassicLevel.repair(copy)
    const store = new ClassicDatastore({ location: copy })
    try {
      await store.open()
      return await read(store)
    } finally {
      await store.close()
    }
  } finally {
    await rm(copy, { recursive: true, force: true })
  }
}
