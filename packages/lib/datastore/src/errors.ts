import { ClusterError } from '@ipfs-cluster/api'
import { isDiskFullMessage } from '@ipfs-cluster/runtime'

/** Converts an error of a store to one that users can act on. Aborts are returned unchanged. */
export function toDatastoreError(error: unknown, location: string): Error {
  if (error instanceof ClusterError) return error
  const codes = codesOf(error)
  if (codes.includes('AbortError') || codes.includes('LEVEL_ABORTED')) return error as Error
  const text = innermostMessage(error)
  if (codes.includes('LEVEL_LOCKED')) {
    return new ClusterError('ERR_DATASTORE_LOCKED', `the datastore ${location} is in use by another process`, {
      cause: error
    })
  }
  if (isDiskFullMessage(text) || codes.includes('ENOSPC')) {
    return new ClusterError('ERR_DATASTORE_FULL', `no disk space left for the datastore ${location}: ${text}`, {
      cause: error
    })
  }
  if (codes.includes('LEVEL_CORRUPTION') || FILE_GONE.test(text) || TABLE_UNREADABLE.test(text)) {
    return new ClusterError('ERR_DATASTORE_CORRUPT', `the datastore ${location} is damaged: ${text}`, { cause: error })
  }
  return new ClusterError('ERR_DATASTORE', `the datastore ${location} failed: ${text}`, { cause: error })
}

/** True if the error reports damaged files, so that the store must be rebuilt. */
export function isDamage(error: unknown): boolean {
  return error instanceof ClusterError && error.code === 'ERR_DATASTORE_CORRUPT'
}

/** True if the files may end with a partial write, after which nothing may be written. */
export function mayBePartialWrite(error: unknown): boolean {
  const codes = codesOf(error)
  return codes.includes('LEVEL_IO_ERROR') || codes.includes('LEVEL_CORRUPTION')
}

/** True if a batch failed because its store was closed after its creation. */
export function isClosedBatch(error: unknown): boolean {
  return codesOf(error).includes('LEVEL_BATCH_NOT_OPEN')
}

/** Matches the error for a missing file. A missing lock file instead means that the directory cannot be created. */
const FILE_GONE = /^(?!.*\/LOCK:).*no such file or directory/is

/** Matches the error for a table that is truncated or on bad sectors. */
const TABLE_UNREADABLE = /\.(ldb|sst): (invalid argument|input\/output error)/i

/**
 * An error and its causes, down to the system error. Errors are detected by their shape: native errors belong to the
 * main realm of the process, so `instanceof` fails in tests, which run in another one.
 */
function* causes(error: unknown): Generator<{ code?: unknown; name?: unknown; message?: unknown }> {
  for (let at = error; typeof at === 'object' && at !== null; at = (at as Error).cause) yield at
}

function codesOf(error: unknown): unknown[] {
  return [...causes(error)].flatMap(({ code, name }) => [code, name])
}

function innermostMessage(error: unknown): string {
  return String([...causes(error)].at(-1)?.message ?? error)
}
