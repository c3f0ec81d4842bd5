import { ClusterError, quote } from '@ipfs-cluster/api'
import type { ExportedRecord, ImportedRecords } from '@ipfs-cluster/api'
import type { Change } from '@ipfs-cluster/merkle-crdt'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { KINDS, RELEASES } from '../consensus/records/index.ts'
import type { Records } from '../consensus/records/index.ts'

const KEY = /^[a-z-]+:[\w.@+:-]{1,4096}$/

/** Records in one commit of an import. */
const BATCH_SIZE = 1000

/**
 * Streams a snapshot of the records, sorted by key. `removed` and `revoked` therefore precede `token` and `user`, so a
 * truncated backup cannot restore access that was withdrawn.
 *
 * @throws ClusterError `ERR_RECORDS_INCOMPLETE`, so that a backup job does not overwrite a complete backup
 */
export async function* exportRecords(records: Records, options: AbortOptions): AsyncGenerator<ExportedRecord> {
  if ((records.isInUse && !(await records.waitUntilComplete(options))) || (await records.hasLoss())) {
    throw new ClusterError(
      'ERR_RECORDS_INCOMPLETE',
      'cannot export the records: they are incomplete on this peer. Use another peer, or run "ipfs-cluster-ctl health checks"'
    )
  }
  for await (const entries of records.entries(options)) {
    for (const { key, value } of entries) {
      // Restored before its requests, or beside a newer pinset, a release could remove content that is wanted.
      if (RELEASES.idOf(key) === undefined) yield { key, value: Buffer.from(value).toString() }
    }
  }
}

/**
 * Adds the records of a backup that do not exist. It is safe to repeat an import that has failed.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` at the first invalid record
 */
export async function importRecords(records: Records, backup: AsyncIterable<ExportedRecord>): Promise<ImportedRecords> {
  const result = { added: 0, kept: 0 }
  const changes: Change[] = []
  for await (const { key, value: text } of backup) {
    const value = Buffer.from(text)
    const kind = KINDS.find((each) => each.idOf(key) !== undefined)
    if (!KEY.test(key) || (kind !== undefined && kind.decode(key, value) === undefined)) {
      throw new ClusterError(
        'ERR_BAD_REQUEST',
        `the record ${quote(key.slice(0, 100))} is invalid. Use a file from "ipfs-cluster-ctl records export"`
      )
    }
    changes.push({
      type: 'conditional',
      key,
      size: value.length,
      resolve: (current) => {
        result[current === undefined ? 'added' : 'kept']++
        return current === undefined ? { type: 'put', key, value } : undefined
      }
    })
    if (changes.length === BATCH_SIZE) await records.change(changes.splice(0))
  }
  await records.change(changes)
  return result
}
