/**
 * The format number of a peer directory (docs/dev/spec/formats.md). A directory of the Go release stores no number, and
 * counts as format 1.
 */
import { readFile } from 'node:fs/promises'
import { ClusterError, describeNewerFormat, DIRECTORY_FORMAT, quote, VERSION } from '@ipfs-cluster/api'
import type { PeerDirectory } from './directory.ts'
import { fileFailure, isDenied, writeFileAtomic } from './files.ts'

/** Content of format.json. `version` is the version of the program that set the number. */
interface StoredFormat {
  readonly format: number
  readonly version?: unknown
}

/**
 * Checks that this version can read a peer directory, without changing it. Call it before opening anything else there.
 *
 * @throws ClusterError `ERR_NEWER_FORMAT` if the format is newer, or its number is malformed
 */
export async function checkFormat(directory: PeerDirectory): Promise<void> {
  const { format = 1, version } = (await readFormat(directory)) ?? {}
  if (format <= DIRECTORY_FORMAT) return
  throw new ClusterError(
    'ERR_NEWER_FORMAT',
    `${describeNewerFormat(directory.path, format, DIRECTORY_FORMAT)}. The directory is unchanged. ` +
      `Version ${quote(String(version))} has set that format. Run that version or a later one`
  )
}

/** Records a format number, unless the directory already stores a higher one. Resolves when the number is on disk. */
export async function raiseFormat(directory: PeerDirectory, format: number): Promise<void> {
  const stored = await readFormat(directory)
  if (stored !== undefined && stored.format >= format) return
  const written = writeFileAtomic(
    directory.format,
    `${JSON.stringify({ ...stored, format, version: VERSION })}\n`,
    0o600
  )
  // The first format needs no file, so a failed write is ignored. Otherwise, a full disk would stop the peer.
  await (format === 1 ? written.catch(() => {}) : written)
}

async function readFormat({ format: path }: PeerDirectory): Promise<StoredFormat | undefined> {
  try {
    const stored = JSON.parse(await readFile(path, 'utf8')) as StoredFormat
    if (Number.isSafeInteger(stored.format) && stored.format >= 1) return stored
    throw new SyntaxError('it has no format number')
  } catch (cause) {
    if (['ENOENT', 'ENOTDIR'].includes((cause as NodeJS.ErrnoException).code ?? '')) return undefined
    if (isDenied(cause)) throw new ClusterError('ERR_FILE_ACCESS', fileFailure('read', path, cause), { cause })
    throw new ClusterError(
      'ERR_NEWER_FORMAT',
      `${fileFailure('read', path, cause)}. Version ${VERSION} cannot rule out a newer format. Copy the file from another peer of the cluster`,
      { cause }
    )
  }
}
