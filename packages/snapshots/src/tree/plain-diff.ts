/** Compares two plain versions, and reads only the directories in which they differ. */
import { createHash, hash } from 'node:crypto'
import { compareText } from '@ipfs-cluster/api'
import type { UnixfsNode } from '@ipfs-cluster/dag/read'
import { pMapIterable } from 'p-map'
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

/** A path whose CIDs differ. A side of `listed` is undefined if that version lacks the path. */
interface Changed {
  readonly steps: readonly string[]
  readonly listed: Pair<Listed | undefined>
}

/** A changed path, with the changed paths directly below it. */
interface Expanded extends Changed {
  readonly children: readonly Changed[]
}

/** The number of sibling directories that are listed at once, in both versions. */
const DIRECTORIES_AHEAD = 6

export async function* plainDifferences(before: Download, after: Download): AsyncGenerator<Difference, void, void> {
  if (before.root.equals(after.root)) return
  const top = async (download: Download): Promise<Listed> => {
    const { node, entries } = await download.list({ steps: [], cid: download.root })
    return listedOf(node, entries)
  }
  yield* differencesOf([before, after], [{ steps: [], listed: await Promise.all([top(before), top(after)]) }])
}

async function* differencesOf(
  downloads: Pair<Download>,
  siblings: readonly Changed[]
): AsyncGenerator<Difference, void, void> {
  const expanded = pMapIterable(siblings, (each) => expand(downloads, each), { concurrency: DIRECTORIES_AHEAD })
  for await (const { steps, listed, children } of expanded) {
    const [before, after] = listed
    const isDirectory = (after ?? before)?.type === 'directory'
    const path = (steps.join('/') || '.') + (isDirectory ? '/' : '')
    if (!isSame(before, after)) yield { change: changeOf(before, after), path }
    if (children.length > 0) yield* differencesOf(downloads, children)
  }
}

async function expand(downloads: Pair<Download>, { steps, listed }: Changed): Promise<Expanded> {
  const [before, after] = listed
  const [oldEntries, newEntries] = await Promise.all([
    listChanged(downloads[0], steps, before, after),
    listChanged(downloads[1], steps, after, before)
  ])
  const children = [...new Set([...oldEntries.keys(), ...newEntries.keys()])]
    .sort((a, b) => compareText(sortableName(a), sortableName(b)))
    .map((name): Changed => ({ steps: [...steps, name], listed: [oldEntries.get(name), newEntries.get(name)] }))
  return { steps, listed, children }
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
  const listed = download.mapListings(steps, changed, async ({ name, cid }, stream) => {
    const node = await stream.node(cid)
    return [name, listedOf(node, await Array.fromAsync(stream.entries(node)))] as const
  })
  return new Map(await Array.fromAsync(listed))
}
