import { readEntries } from './directory.ts'
import type { DirectoryEntry, EntrySelection } from './directory.ts'
import { KuboError } from './errors.ts'
import type { BlockReader, ReadOptions } from './interface.ts'
import type { UnixfsNode } from './node.ts'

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
  if (root.type !== 'directory') return
  const allowedPath = (directory: string, entry: DirectoryEntry, onEntry?: (path: string) => void): string => {
    const path = entryPath(name, directory, entry.name, options)
    onEntry?.(path)
    blocks.checkPath?.(root.cid, path.slice(name.length + 1))
    return path
  }
  const selection: EntrySelection = {
    path: name,
    reads: () => true,
    onEntry: (directory, entry) => allowedPath(directory, entry, (path) => options.onEntry?.(path)),
    enter: options.isShallow === true ? undefined : allowedPath
  }
  for await (const { path, node } of readEntries(blocks, root, selection, options)) {
    if (node !== undefined) yield { path, node }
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
