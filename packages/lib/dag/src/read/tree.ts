import { decoding } from './codecs.ts'
import type { BlockReader, ReadOptions } from './interface.ts'
import { KuboError } from './errors.ts'
import type { DirectoryEntry } from './directory.ts'
import { listDirectory } from './directory.ts'
import { HeldBlock } from './held-block.ts'
import type { UnixfsNode } from './node.ts'
import { parseNode } from './node.ts'

/** Entries whose root blocks are read ahead: of one directory, and of all levels together. */
const AHEAD_PER_DIRECTORY = 16
const MAX_AHEAD = 32
/** Declared size of the entries of a directory that are read ahead, in bytes. Large files read ahead by themselves. */
const AHEAD_BYTES = 2 << 20

export interface TreeOptions extends ReadOptions {
  /**
   * Accepts names such as `../a` if they stay below the root, as gateways must.
   *
   * @default false
   */
  allowRelativeNames?: boolean
  /**
   * Omits the entries of subdirectories.
   *
   * @default false
   */
  isShallow?: boolean
  /** Called with the path of each entry before it is yielded. */
  onEntry?(path: string): void
}

interface OpenDirectory {
  path: string
  entries: AsyncIterator<DirectoryEntry>
  ahead: (DirectoryEntry & { block: HeldBlock })[]
}

/**
 * Yields all nodes below a directory in depth-first order, and nothing for another node.
 *
 * @param name - path of the root
 * @throws KuboError if a name is not valid for a file
 */
export async function* walkTree(
  blocks: BlockReader,
  root: UnixfsNode,
  name: string,
  options: TreeOptions
): AsyncGenerator<{ path: string; node: UnixfsNode }> {
  // The walk is not recursive, as directories can be nested deeper than the call stack.
  const stack: OpenDirectory[] = []
  const enter = (path: string, node: UnixfsNode): void => {
    if (node.type === 'directory') stack.push({ path, entries: listDirectory(blocks, node, options), ahead: [] })
  }
  enter(name, root)
  for (let directory = stack.at(-1); directory !== undefined; directory = stack.at(-1)) {
    while (directory.ahead.length === 0 || (options.memory?.isScarce !== true && canReadAhead(directory, stack))) {
      const next = await directory.entries.next()
      if (next.done === true) break
      directory.ahead.push({ ...next.value, block: new HeldBlock(blocks, next.value.cid, options) })
    }
    const entry = directory.ahead.shift()
    if (entry === undefined) {
      stack.pop()
      continue
    }
    const path = entryPath(name, directory.path, entry.name, options)
    options.onEntry?.(path)
    blocks.checkPath?.(root.cid, path.slice(name.length + 1))
    using block = entry.block
    const bytes = await block.bytes
    const node = await decoding(entry.cid, bytes, parseNode, options)
    yield { path, node }
    if (options.isShallow !== true) enter(path, node)
  }
}

function entryPath(root: string, directory: string, name: string, { allowRelativeNames }: TreeOptions): string {
  let parent = directory
  let rest = name
  // Names may only lead upwards: a name that descends could lead through a symbolic link.
  while (allowRelativeNames === true && rest.startsWith('../') && parent !== root) {
    parent = parent.slice(0, parent.lastIndexOf('/'))
    rest = rest.slice('../'.length)
  }
  if (rest === '' || rest === '..' || rest.includes('/')) {
    throw new KuboError(`invalid file name in a directory: ${JSON.stringify(name)}`)
  }
  return `${parent}/${rest}`
}

function canReadAhead({ ahead }: OpenDirectory, stack: readonly OpenDirectory[]): boolean {
  return (
    ahead.length < AHEAD_PER_DIRECTORY &&
    ahead.reduce((sum, { size }) => sum + size, 0) < AHEAD_BYTES &&
    stack.reduce((sum, directory) => sum + directory.ahead.length, 0) < MAX_AHEAD
  )
}
