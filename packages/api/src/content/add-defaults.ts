import type { AddParams } from './add.ts'
import { DEFAULT_IMPORT_OPTIONS } from './import-options.ts'
import { defaultPinOptions } from '../pins/pin-defaults.ts'

/** Bytes per shard that clients of the Go release request: 100 MiB. */
export const DEFAULT_SHARD_SIZE = 100 * 1024 * 1024

/** Parameters of an add without options. */
export function defaultAddParams(): AddParams {
  return {
    ...defaultPinOptions(),
    ...DEFAULT_IMPORT_OPTIONS,
    shardSize: DEFAULT_SHARD_SIZE,
    metadata: {},
    local: false,
    recursive: false,
    hidden: false,
    wrap: false,
    shard: false,
    redundancy: 'none',
    streamChannels: true,
    format: 'unixfs',
    noPin: false,
    layout: 'balanced',
    chunker: 'size-262144',
    rawLeaves: false,
    progress: false,
    cidVersion: 0,
    hash: 'sha2-256',
    noCopy: false
  }
}
