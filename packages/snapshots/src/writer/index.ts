/**
 * Uploads local content, and skips the blocks that the cluster stores. For encrypted content, see
 * `@ipfs-cluster/snapshots/encryption`.
 */
export type { ChangedFile, Edit, EditSource, TransferProgress, UploadListeners, UploadSource } from './interface.ts'
export { liveRoots, plainSource } from './source.ts'
export type { SourceInit } from './source.ts'
export { changedFiles, checkComplete, upload } from './upload.ts'
