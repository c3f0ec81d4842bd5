import { encodeTarEntry, TAR_END, tarPathProblem } from '../tar/encode-tar.ts'
import type { TarEntry } from '../tar/encode-tar.ts'
import type { BlockReader } from './interface.ts'
import { KuboError } from './errors.ts'
import type { UnixfsNode } from './node.ts'
import { readFile } from './file.ts'
import { walkTree } from './tree.ts'
import type { TreeOptions } from './tree.ts'

/**
 * Encodes a file or directory as a tar archive with pax extensions.
 *
 * @param name - path of the root in the archive
 */
export async function* writeTar(
  blocks: BlockReader,
  root: UnixfsNode,
  name: string,
  options: TreeOptions = {}
): AsyncGenerator<Uint8Array> {
  // The first bytes of a file are read before its header is sent, so that a missing block results in an error status.
  const content = root.type === 'file' ? await startReading(readFile(blocks, root, options)) : undefined
  yield* encodeTarEntry(entryOf(root, name), content)
  for await (const { path, node } of walkTree(blocks, root, name, options)) {
    yield* encodeTarEntry(entryOf(node, path), node.type === 'file' ? readFile(blocks, node, options) : undefined)
  }
  yield TAR_END
}

function entryOf(node: UnixfsNode, name: string): TarEntry {
  const problem = tarPathProblem(name)
  if (problem !== undefined) throw new KuboError(problem)
  const mtime = node.mtime && { seconds: Number(node.mtime.secs), text: paxTime(node.mtime) }
  const common = { name, mode: node.mode, mtime }
  if (node.type === 'directory') return { ...common, type: 'directory' }
  if (node.type === 'symlink') return { ...common, type: 'symlink', linkname: node.target }
  return { ...common, type: 'file', size: node.size }
}

/** Formats a time as decimal seconds. Before 1970, the fraction would have to count backwards, so it is dropped. */
function paxTime({ secs, nsecs = 0 }: NonNullable<UnixfsNode['mtime']>): string {
  return secs < 0n || nsecs === 0 ? String(secs) : `${secs}.${String(nsecs).padStart(9, '0')}`
}

/** Waits for the first chunk, and returns the complete stream. */
async function startReading(bytes: AsyncGenerator<Uint8Array>): Promise<AsyncIterable<Uint8Array>> {
  const first = await bytes.next()
  return (async function* () {
    if (first.done !== true) yield first.value
    yield* bytes
  })()
}
