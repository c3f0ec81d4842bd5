/** Compares two versions, and reads only the directories or pages in which they differ. Import this module dynamically. */
import { compareText } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { UnixfsNode } from '@ipfs-cluster/dag/read'
import type { EncryptedDirectory, Row } from '../encryption/index.ts'
import type { Download, Entry } from '../download/download.ts'
import type { Location } from '../get/locate.ts'
import { isFileName, sortableName } from '../system-path.ts'

export interface Difference {
  readonly change: 'added' | 'removed' | 'modified'
  /** Ends with a slash for a directory. It is `.` if the versions are single files. */
  readonly path: string
}

/** An entry of a plain version, with its own entries. */
interface Listed extends Pick<UnixfsNode, 'type' | 'mode'> {
  readonly entries: readonly Entry[]
}

type Pair<T> = readonly [before: T, after: T]

/** The time of a directory does not count, because it changes with its entries. @throws ExitError if only one is encrypted */
export async function* differences(before: Location, after: Location): AsyncGenerator<Difference, void, void> {
  if (before.download.root.equals(after.download.root)) return
  if (before.encrypted && after.encrypted) return yield* encryptedDifferences(before.encrypted, after.encrypted)
  if (before.encrypted ?? after.encrypted)
    throw new ExitError(
      'error : cannot compare an encrypted directory with other content. Download both, and use diff.'
    )
  const top = async ({ download }: Location): Promise<Listed> => {
    const { node, entries } = await download.list({ steps: [], cid: download.root })
    return { ...node, entries }
  }
  yield* plainDifferences([before.download, after.download], [], [await top(before), await top(after)])
}

async function* encryptedDifferences(
  before: EncryptedDirectory,
  after: EncryptedDirectory
): AsyncGenerator<Difference, void, void> {
  const { sortKey } = await import('../encryption/index.ts')
  const [oldRows, newRows] = [before.rowsNotIn(after), after.rowsNotIn(before)]
  const next = async (rows: AsyncGenerator<Row, void, void>): Promise<Row | undefined> =>
    (await rows.next()).value ?? undefined
  const pathOf = ({ type, path }: Row): string => (type === 'directory' ? `${path}/` : path)
  const summaryOf = ({ type, mode, uid, gid, mtimeNs, content, target }: Row): string =>
    [type, mode, uid, gid, type === 'directory' ? '' : mtimeNs, content?.sha256, target].join(' ')
  let [a, b] = [await next(oldRows), await next(newRows)]
  while (a !== undefined || b !== undefined) {
    const order = a === undefined ? 1 : b === undefined ? -1 : compareText(sortKey(a.path), sortKey(b.path))
    if (a !== undefined && order < 0) yield { change: 'removed', path: pathOf(a) }
    else if (b !== undefined && order > 0) yield { change: 'added', path: pathOf(b) }
    else if (a !== undefined && b !== undefined && summaryOf(a) !== summaryOf(b))
      yield { change: 'modified', path: pathOf(b) }
    if (order <= 0) a = await next(oldRows)
    if (order >= 0) b = await next(newRows)
  }
}

/** @param listed - an entry whose CIDs differ; undefined in the version that lacks it */
async function* plainDifferences(
  downloads: Pair<Download>,
  steps: readonly string[],
  [before, after]: Pair<Listed | undefined>
): AsyncGenerator<Difference, void, void> {
  const isDirectory = (after ?? before)?.type === 'directory'
  const path = (steps.join('/') || '.') + (isDirectory ? '/' : '')
  const isSameDirectory = isDirectory && before?.type === 'directory' && before.mode === after?.mode
  if (!isSameDirectory)
    yield { change: before === undefined ? 'added' : after === undefined ? 'removed' : 'modified', path }
  const [oldEntries, newEntries] = [
    await listChanged(downloads[0], steps, before, after),
    await listChanged(downloads[1], steps, after, before)
  ]
  const names = [...new Set([...oldEntries.keys(), ...newEntries.keys()])]
  for (const name of names.sort((a, b) => compareText(sortableName(a), sortableName(b))))
    yield* plainDifferences(downloads, [...steps, name], [oldEntries.get(name), newEntries.get(name)])
}

/** Lists the entries of a directory that the other one lacks, or has with another CID. */
async function listChanged(
  download: Download,
  steps: readonly string[],
  own: Listed | undefined,
  other: Listed | undefined
): Promise<Map<string, Listed>> {
  const others = new Map(other?.entries.map(({ name, cid }) => [name, cid]))
  const changed = own?.entries.filter(({ name, cid }) => isFileName(name) && !cid.equals(others.get(name))) ?? []
  const listed = new Map<string, Listed>()
  for (const [{ name, cid }, stream] of download.each(steps, changed, 'listing')) {
    const node = await stream.node(cid)
    listed.set(name, { type: node.type, mode: node.mode, entries: await Array.fromAsync(stream.entries(node)) })
  }
  return listed
}
