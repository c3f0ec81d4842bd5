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
export { SnapshotError } from './errors.ts'
export type { SnapshotErrorCode } from './errors.ts'
export type { Source, Stream } from './files/interface.ts'
export { createKeyFile, readKeyFile } from './format/key-file.ts'
export type { KeyFile } from './format/key-file.ts'
export { restoreSnapshot, writeSnapshot } from './snapshots.ts'
export type { RestoreSnapshotInit, WriteSnapshotInit } from './snapshots.ts'
export type { Difference, Resource, Tree, TreeOptions } from './tree/interface.ts'
export { openTree } from './tree/open.ts'
