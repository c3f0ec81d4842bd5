/**
 * @packageDocumentation
 *
 * Writes and restores incremental snapshots, plain or encrypted, through the REST API of a cluster.
 *
 * @example
 * const keyFile = await readKeyFile('key.txt')
 * const cid = await writeSnapshot(client, { alias: 'documents', source: 'documents', keyFile })
 * await restoreSnapshot(client, { alias: 'documents', cid, target: 'restored', keyFile })
 */
export { REFUSALS, SnapshotError } from './errors.ts'
export type { RefusalCode, Remedy, RemedyDownload, RemedyOptions, RemedyRestore, SnapshotErrorCode } from './errors.ts'
export type { Source, Stream } from './files/interface.ts'
export { createKeyFile, readKeyFile } from './format/key-file.ts'
export type { KeyFile } from './format/key-file.ts'
export type { Change } from './restorer/merge.ts'
export { openSnapshot } from './run/open.ts'
export type { OpenSnapshotInit } from './run/open.ts'
export { fileRecords } from './run/record-store.ts'
export type { Entries, RecordKind, RecordStore } from './run/record-store.ts'
export { restoreSnapshot } from './run/restore.ts'
export type { RestoreSnapshotInit } from './run/restore.ts'
export type { SessionInit } from './run/session.ts'
export { previewSnapshot, writeSnapshot } from './run/write.ts'
export type { WriteSnapshotInit } from './run/write.ts'
export type { Difference, Resource, Tree } from './tree/interface.ts'
export type { ChangedFile, TransferProgress } from './writer/interface.ts'
