import { cidToText, MAX_CAR_ENTRIES } from '@ipfs-cluster/api'
import type { UnixfsNode } from '@ipfs-cluster/dag/read'
import type { Download, Entry, FileNode, Place } from '../download/download.ts'
import { isFatal, reasonOf } from '../download/failures.ts'
import { isFileName } from '../system-path.ts'
import type { FileResource, Member, Properties, Resource, Warn } from './interface.ts'

/** Finds a path in unencrypted content. See `Tree.find`. */
export async function findPlain(
  download: Download,
  steps: readonly string[],
  warn: Warn
): Promise<Resource | undefined> {
  const place = await download.find(steps)
  if (place === undefined) return undefined
  const node = await download.node(place)
  if (node.type === 'symlink') return undefined
  if (node.type === 'file') return plainFile(download, place, node)
  return { ...propertiesOf(node), type: 'directory', members: () => membersOf(download, place, warn) }
}

export function plainFile(download: Download, { steps, cid }: Place, node: FileNode): FileResource {
  return {
    ...propertiesOf(node),
    type: 'file',
    size: node.size,
    tag: cidToText(cid),
    async *read({ first, last } = { first: 0, last: Infinity }) {
      using stream = download.open({ below: steps, offset: first })
      // The response repeats the first block.
      await stream.get(cid)
      let left = last + 1 - first
      for await (const bytes of stream.content(node, first)) {
        yield bytes.subarray(0, left)
        if ((left -= bytes.length) <= 0) return
      }
    }
  }
}

async function* membersOf(download: Download, { steps, cid }: Place, warn: Warn): AsyncGenerator<Member, void, void> {
  using stream = download.open({ scope: 'listing', below: steps })
  const batch: Entry[] = []
  for await (const entry of stream.entries(await stream.node(cid))) {
    if (isFileName(entry.name)) batch.push(entry)
    else warn(`omitted the invalid file name ${JSON.stringify(entry.name)}`)
    if (batch.length === MAX_CAR_ENTRIES) yield* describe(download, steps, batch.splice(0), warn)
  }
  yield* describe(download, steps, batch, warn)
}

async function* describe(
  download: Download,
  steps: readonly string[],
  entries: readonly Entry[],
  warn: Warn
): AsyncGenerator<Member, void, void> {
  for (const [{ name, cid }, stream] of download.each(steps, entries, 'listing')) {
    const node = await stream.node(cid).catch((error: unknown) => {
      if (isFatal(error)) throw error
      warn(`cannot read ${[...steps, name].join('/')}: ${reasonOf(error)}`)
    })
    // The shards of a directory would come next.
    if (node === undefined || (node.type === 'directory' && node.fanout !== undefined)) stream.close()
    // A client fails to read a damaged entry. If it were omitted, a copy would seem complete.
    yield node === undefined ? { name, type: 'file' } : { name, ...propertiesOf(node) }
  }
}

function propertiesOf(node: UnixfsNode): Properties {
  const modified = node.mtime && new Date(1000 * Number(node.mtime.secs))
  if (node.type === 'file') return { type: 'file', modified, size: node.size, tag: cidToText(node.cid) }
  return { type: node.type, modified, target: node.type === 'symlink' ? node.exactTarget : undefined }
}
