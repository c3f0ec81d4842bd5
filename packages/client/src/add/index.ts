export { createBoundary } from '@ipfs-cluster/multipart'
export { encodeEntries, encodeWithBlobs } from './multipart.ts'
export { addPath } from './path.ts'
export { Upload } from './upload.ts'
