export * from '@ipfs-cluster/gorpc/msgpack'
export { pinMode, pinType, trackerStatus } from './pin-kinds.ts'
export * from './types.ts'
