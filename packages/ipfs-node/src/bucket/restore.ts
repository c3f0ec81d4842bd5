import type { AbortOptions } from '@libp2p/interface'
import { isBucketFault } from '../errors.ts'
import type { Repo } from '../repo/repo.ts'
import { lastSegmentId } from '../store/segments.ts'
import type { Bucket } from './interface.ts'
import { parseObjectName } from './manifest.ts'
import { StoredObject } from './stored-object.ts'
import type { Inventory } from './stored-object.ts'

interface RestoreComponents {
  inventory: Inventory
  repo: Repo
  log: (message: string) => void
}

/** Lists the names of the objects for which both the blocks and the manifest exist. */
export async function listObjects(bucket: Bucket, options?: AbortOptions): Promise<Set<string>> {
  const files = new Set(await Array.fromAsync(bucket.list(options)))
  const names = [...files].filter((file) => file.endsWith('.idx')).map((file) => file.slice(0, -'.idx'.length))
  return new Set(names.filter((name) => parseObjectName(name) !== undefined && files.has(`${name}.car`)))
}

/**
 * Updates an inventory that is older than the bucket, as after the loss of the disk or a rollback to a snapshot.
 *
 * @param hadOtherWriter - whether another repo has held the lease since this one
 * @param onFailure - receives the error of an object that stays in the bucket until the next start
 */
export async function restoreInventory(
  { inventory, repo, log }: RestoreComponents,
  hadOtherWriter: boolean,
  onFailure: (err: unknown) => void
): Promise<void> {
  const { bucket, database, live, loose } = inventory
  const listed = await listObjects(bucket)
  const unknown = listed.difference(new Set(live.values().map(({ name }) => name)))
  if (!hadOtherWriter && unknown.isSubsetOf(loose)) return
  let id = await lastSegmentId(database, repo.blocksPath, live.keys())
  // The later writer may rely on objects that this repo has released, so their deletion is canceled. It may also have
  // merged others into new ones, so objects that are no longer listed are forgotten.
  for (const object of loose.values()) if (listed.has(object.name)) await object.forget()
  for (const object of live.values()) if (!listed.has(object.name)) await object.forget()
  if (unknown.size === 0) return
  const ids = new Map<string, number>()
  for (const name of [...unknown].sort()) {
    id = Math.max(id + 1, parseObjectName(name)?.id ?? 0)
    ids.set(name, id)
  }
  await repo.restored.add(new Map(ids.values().map((segment) => [segment, 0])))
  log(`restoring the index of ${unknown.size} objects from ${bucket.url}`)
  for (const [name, segment] of ids) {
    try {
      await new StoredObject(inventory, segment, name).restore()
    } catch (err) {
      onFailure(err)
      if (!isBucketFault(err, 'damaged')) throw err
    }
  }
}
