/** Import this module dynamically, so that only `alias serve` loads an HTTP server. */
export { serve } from './server.ts'
export type { Login } from './server.ts'
export { AllVersions, openVersion } from './versions.ts'
export { ReadCache } from '@ipfs-cluster/snapshots/tree'
