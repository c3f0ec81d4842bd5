/** Compares two plain versions, and reads only the directories in which they differ. */
import { createHash, hash } from 'node:crypto'
import { compareText } from '@ipfs-cluster/api'
import type { UnixfsNode } from '@ipfs-cluster/dag/read'
import { isFileName, sortableName } from '../system-path.ts'
import { isSameTime, nanosecondsOf } from '../times.ts'
import type { Download, Entry } from './download.ts'
import type { Difference } from './interface.ts'

/** An entry of a plain version, with its own entries. */
interface Listed extends Pick<UnixfsNode, 'type' | 'mode'> {
  readonly mtimeNs: bigint | undefined
  /** Identifies the content of a file or a link, without its attributes. Empty for a directory. */
  readonly content: string
  readonly entries: readonly Entry[]
}

type Pair<T> = readonly [before: T, after: T]

export async function* plainDifferences(before: Download, after: Download): AsyncGenerator<Difference, void, void> {
  if (before.root.equals(after.root)) return
  const top = async (download: Download): Promise<Listed> => {
    const { node, entries } = await download.list({ steps: [], cid: download.root })
    return listedOf(node, entries)
  }
  yield* differencesAt([before, after], [], [await top(before), await top(after)])
}

/** @param listed - an entry whose CIDs differ; undefined in the version that lacks it */
async function* differencesAt(
  downloads: Pair<Download>,
  steps: readonly string[],
  [before, after]: Pair<Listed | undefined>
): AsyncGenerator<Difference, void, void> {
  const isDirectory = (after ?? before)?.type === 'directory'
  const path = (steps.join('/') || '.') + (isDirectory ? '/' : '')
  if (!isSame(before, after)) yield { change: changeOf(before, after), path }
  const oldEntries = await listChanged(downloads[0], steps, before, after)
  const newEntries = await listChanged(downloads[1], steps, after, before)
  const names = [...new Set([...oldEntries.keys(), ...newEntries.keys()])]
  for (const name of names.sort((a, b) => compareText(sortableName(a), sortableName(b))))
    yield* differencesAt(downloads, [...steps, name], [oldEntries.get(name), newEntries.get(name)])
}

/** Compares two entries themselves. The time of a directory does not count. */
function isSame(before: Listed | undefined, after: Listed | undefined): boolean {
  if (before === undefined || after === undefined) return false
  if (before.type !== after.type || before.mode !== after.mode || before.content !== after.content) return false
  return before.type === 'directory' || isSameTime(before.mtimeNs, after.mtimeNs)
}

function listedOf(node: UnixfsNode, entries: readonly Entry[]): Listed {
  return { type: node.type, mode: node.mode, mtimeNs: nanosecondsOf(node.mtime), content: contentOf(node), entries }
}

function contentOf(node: UnixfsNode): string {
  if (node.type === 'directory') return ''
  if (node.type === 'symlink') return node.exactTarget
  const links = createHash('sha256')
  for (const { cid } of node.links) links.update(cid.bytes)
  return `${hash('sha256', node.data)} ${links.digest('hex')}`
}

function changeOf(before: Listed | undefined, after: Listed | undefined): Difference['change'] {
  if (before === undefined) return 'added'
  return after === undefined ? 'removed' : 'modified'
}

/** Lists the entries of a directory that are missing from the other version, or have another CID there. */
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
    listed.set(name, listedOf(node, await Array.fromAsync(stream.entries(node))))
  }
  return listed
}
