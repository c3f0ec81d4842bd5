/**
 * Migrates the Raft log of 564076a1. That main kept the log in the datastore, and copied it to the Raft directory only
 * in a graceful shutdown. After a crash, the datastore is therefore the only place with the latest entries.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { OWN_PREFIX } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { DATABASE, decodeEntry, EMPTY_LOG, RaftLogStore, readRecords } from '@ipfs-cluster/raft'
import type { SnapshotPosition } from '@ipfs-cluster/raft'

const PREFIX = `${OWN_PREFIX}/raft/`
const BALLOT = `${PREFIX}ballot`
const BASE = `${PREFIX}base`
const LOG = `${PREFIX}log/`

type StoredLog = typeof EMPTY_LOG

/** Can be repeated: the ballot in the datastore is deleted only after the Raft directory has the log. */
export async function migrateRaftLog(datastore: Datastore, dataFolder: string): Promise<void> {
  const [ballot, base] = await datastore.getMany([BALLOT, BASE])
  if (ballot === undefined) return
  const stored: StoredLog = {
    ...EMPTY_LOG,
    ballot: { vote: undefined, ...parse<Omit<StoredLog['ballot'], 'vote'>>(ballot) },
    snapshot: base && parse<SnapshotPosition>(base),
    entries: (await Array.fromAsync(datastore.entries({ prefix: LOG }))).flat().map(({ value }) => decodeEntry(value))
  }
  if (!(await isSuperseded(stored, join(dataFolder, DATABASE)))) {
    const store = new RaftLogStore(dataFolder)
    store.reset(stored)
    await store.write([])
  }
  const keys = [BALLOT, BASE, `${PREFIX}restoring`, `${PREFIX}go-stamp`]
  await datastore.batch(
    keys.map((key) => ({ type: 'del', key })),
    { sync: true }
  )
  await datastore.deleteRange({ prefix: LOG })
}

/** True if a later main, or the Go release, has continued the log in the Raft directory. */
async function isSuperseded({ ballot, snapshot, entries }: StoredLog, database: string): Promise<boolean> {
  if (!existsSync(database)) return false
  const found = await readRecords(database)
  const { runId, ballot: theirs } = found.header
  if (runId !== undefined || theirs.term !== ballot.term) return runId !== undefined || theirs.term > ballot.term
  return (found.entries.at(-1)?.index ?? 0) > Math.max(entries.at(-1)?.index ?? 0, snapshot?.last.index ?? 0)
}

function parse<T>(bytes: Uint8Array): T {
  return JSON.parse(Buffer.from(bytes).toString()) as T
}
