/** The sync status of a follower. A running follower saves the status, so that it is also available after a stop. */
import { readFile } from 'node:fs/promises'
import type { PeerId, SyncProgressInfo } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import { writeFileAtomic } from '@ipfs-cluster/config'
import { readRecord } from '@ipfs-cluster/daemon/cluster-record'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { FollowerDirectory } from '../directory.ts'
import { readCopy } from '../template/load.ts'

/** Milliseconds between two saves. */
const INTERVAL = { syncing: 1000, synced: 30_000 }

export interface SyncStatus {
  /** True if the follower has received a pinset, and no known changes are missing. */
  readonly isSynced: boolean
  /** Unix milliseconds of the last ping from a trusted peer; 0 if there was none. */
  readonly lastContact: number
}

export interface StatusSource {
  readonly directory: FollowerDirectory
  readonly client: Pick<ClusterClient, 'sync' | 'knownPeers'>
  readonly peerId: PeerId
}

/** True if the follower has received a pinset, and no known changes are missing. */
export function hasSynced({ state, highestHeight }: SyncProgressInfo): boolean {
  return state === 'complete' && highestHeight > 0
}

/** @throws the errors of the client, for example if the follower is not running */
export async function liveStatus(
  { directory, client, peerId }: StatusSource,
  options: AbortOptions
): Promise<SyncStatus> {
  const [sync, peers] = await Promise.all([client.sync(options), client.knownPeers(options)])
  const { trusted } = await readRecord(directory, { name: '', trusted: [] })
  const isOpen = trusted.length === 0 && (await trustsAll(directory))
  const isTrusted = (id: PeerId): boolean => id !== peerId && (isOpen || trusted.includes(id))
  const times = peers.filter(({ id }) => isTrusted(id)).map(({ lastSeen }) => lastSeen.toMilliseconds())
  return { isSynced: hasSynced(sync), lastContact: Math.max(0, ...times) }
}

async function trustsAll(directory: FollowerDirectory): Promise<boolean> {
  const copy = await readCopy(directory, undefined)
  return copy?.config.consensus.crdt?.trustedPeers === '*'
}

/** Reads the last saved status. A missing or damaged file counts as no contact. */
export async function savedStatus({ status }: FollowerDirectory): Promise<SyncStatus> {
  const saved = await readFile(status, 'utf8')
    .then((text) => JSON.parse(text) as Partial<SyncStatus> | null)
    .catch(() => undefined)
  return { isSynced: saved?.isSynced === true, lastContact: Number(saved?.lastContact) || 0 }
}

/** Returns a task that saves each change of the status. */
export function statusRecorder(source: StatusSource, log: Logger): RepeatingTask {
  let saved: SyncStatus | undefined
  return new RepeatingTask({
    name: 'follow-status',
    get interval() {
      return saved?.isSynced === true ? INTERVAL.synced : INTERVAL.syncing
    },
    async run(signal) {
      const status = await liveStatus(source, { signal })
      if (status.isSynced === saved?.isSynced && status.lastContact === saved.lastContact) return
      await writeFileAtomic(source.directory.status, `${JSON.stringify(status)}\n`, 0o600)
      saved = status
    },
    onError: (err) => log.debug(`could not save the status: ${messageOf(err)}`)
  })
}
