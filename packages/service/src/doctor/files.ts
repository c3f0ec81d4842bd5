import { stat } from 'node:fs/promises'
import { shellWord } from '@ipfs-cluster/api'
import { MIN_FREE_DISK } from '@ipfs-cluster/core/internal-do-not-import/health'
import { adviceFor, checkCurrent, findDatastore, hasOtherWriters, StoreGuard } from '@ipfs-cluster/daemon'
import { diskSpace, messageOf } from '@ipfs-cluster/runtime'
import { fail, ok, warn } from './finding.ts'
import type { Finding, CheckContext } from './finding.ts'

const MIB = 1024 * 1024

/** The free bytes below which the peer can no longer store pins. */
const NO_SPACE = 64 * MIB

/** Permissions of group and others. */
const OTHERS = 0o077

/** Checks that only the owner can read the secret and the private key of the peer. */
export async function checkModes({ directory }: CheckContext): Promise<Finding[]> {
  const findings = [directory.service, directory.identity].map(async (path): Promise<Finding[]> => {
    const mode = (await stat(path).catch(() => undefined))?.mode ?? 0
    if ((mode & OTHERS) === 0) return []
    return [
      warn(
        'files',
        `other users of this machine can read ${path}`,
        `Restrict the permissions: chmod 600 ${shellWord(path)}`
      )
    ]
  })
  const found = (await Promise.all(findings)).flat()
  return found.length > 0 ? found : [ok('files', 'service.json and identity.json are readable only by their owner')]
}

/** Checks that the pinset can grow. */
export async function checkDisk({ directory }: CheckContext): Promise<Finding[]> {
  try {
    const { free } = await diskSpace(directory.path)
    const message = `${Math.floor(free / MIB)} MiB free in ${directory.path}`
    if (free < NO_SPACE)
      return [fail('disk', message, 'Free disk space now. The peer cannot store pinset changes on a full disk.')]
    if (free < MIN_FREE_DISK) return [warn('disk', message, 'Free disk space before the disk fills up.')]
    return [ok('disk', message)]
  } catch (err) {
    return [fail('disk', messageOf(err), 'Check that the directory exists and can be read.')]
  }
}

/** Checks that the configuration names a supported datastore, and that the peer can start with its stores. */
export async function checkDatastore({ loaded }: CheckContext): Promise<Finding[]> {
  try {
    const found = await findDatastore(loaded)
    const { location, named, mustMigrate } = found
    await checkCurrent(loaded, found)
    const guard = await StoreGuard.open(loaded)
    await guard.check(await hasOtherWriters(loaded))
    if (!mustMigrate || named === undefined) return [ok('datastore', `LevelDB in ${location}`)]
    return [ok('datastore', `${named.engine} in ${named.location} (will be migrated to LevelDB when the peer starts)`)]
  } catch (err) {
    return [fail('datastore', messageOf(err), adviceFor(err))]
  }
}
