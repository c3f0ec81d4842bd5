import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { SnapshotError } from '@ipfs-cluster/snapshots/errors'
import { withRecordLock } from '@ipfs-cluster/snapshots/run'
import type { Entries, RecordStore } from '@ipfs-cluster/snapshots/run'
import { NewerFormatError } from './newer-format.ts'
import { explain } from './snapshot-errors.ts'
import { FORMAT_KEY, mayExist, openDefaults, userFile, withUserFile } from './user-defaults.ts'

/**
 * Keeps the records of snapshots in the configuration directory of the user, in one file for each kind.
 *
 * @param hosts - the addresses of the peers
 */
export function userRecords(io: Pick<Io, 'env'>, hosts: readonly string[]): RecordStore {
  return {
    hosts,
    async read(kind) {
      const path = userFile(io, `${kind}.json`)
      if (path === undefined || !mayExist(path)) return {}
      // A missing record of a working copy usually causes only refusals, so damage need not stop the command.
      const onError = kind === 'seen-versions' ? ignoreDamage : undefined
      return withUserFile(path, () => readEntries(path).catch(onError))
    },
    async readConfirmedUsers() {
      const path = userFile(io, 'recipients.json')
      return path === undefined || !mayExist(path) ? {} : withUserFile(path, readEntries)
    },
    async update(kind, change) {
      const path = userFile(io, `${kind}.json`)
      if (path === undefined && kind !== 'trusted-keys') return
      await withUserFile(path, async (file) => {
        const saved = await openDefaults<unknown>(file)
        await withRecordLock(file, () => {
          const changed = change(saved.store)
          if (FORMAT_KEY in changed) throw new ExitError(`error : ${FORMAT_KEY} is not a user name`)
          if (Object.keys(changed).length > 0) saved.set(changed)
        })
      }).catch((error: unknown) => {
        throw new SnapshotError('ERR_FAILED', explain(error))
      })
    }
  }
}

async function readEntries(path: string): Promise<Entries> {
  return (await openDefaults<unknown>(path)).store
}

/** Treats a file as empty if it is damaged or belongs to another account. An I/O error says nothing of its content. */
function ignoreDamage(error: unknown): Entries {
  const { syscall, code } = error as NodeJS.ErrnoException
  if (error instanceof NewerFormatError || (syscall !== undefined && code !== 'EACCES')) throw error
  return {}
}
