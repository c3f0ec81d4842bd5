import { ClusterError } from '@ipfs-cluster/api'
import { outputName } from './entry-path.ts'
import { sortByName } from './unixfs/directory.ts'
import type { FileMetadata } from './metadata.ts'
import type { DagNode } from './unixfs/nodes.ts'

/** A folder that is not complete. Holds its subfolders, and of files and symlinks their links only. */
export class Folder {
  readonly children = new Map<string, DagNode | Folder>()
  metadata: FileMetadata = {}

  /**
   * Returns the subfolder at a path. Creates it and its parents if necessary.
   *
   * @throws ClusterError `ERR_BAD_REQUEST` if one of them is a file
   */
  folder(path: readonly string[]): Folder {
    return path.reduce<Folder>((folder, name) => {
      const child = folder.children.get(name) ?? new Folder()
      if (!(child instanceof Folder)) throw pathConflict(path)
      folder.children.set(name, child)
      return child
    }, this)
  }

  /**
   * Adds a file or symlink. Replaces one with the same name, as in the Go release.
   *
   * @throws ClusterError `ERR_BAD_REQUEST` if a folder has that name
   */
  put(path: readonly string[], node: DagNode): void {
    const folder = this.folder(path.slice(0, -1))
    const name = path.at(-1) ?? ''
    if (folder.children.get(name) instanceof Folder) throw pathConflict(path)
    folder.children.set(name, node)
  }
}

/** A folder whose children are all built. */
export interface CompleteFolder {
  /** Name in the outputs. */
  readonly path: string
  readonly children: ReadonlyMap<string, DagNode>
  readonly metadata: FileMetadata
}

/** A folder whose children are being built. */
interface OpenFolder extends CompleteFolder {
  readonly name: string
  /** Children that are not built yet, sorted by name. */
  readonly rest: Iterator<[string, DagNode | Folder]>
  readonly children: Map<string, DagNode>
}

/**
 * Yields the folders of a tree, subfolders first, sorted by name. The caller passes the node of each folder to `next`.
 * Not recursive, since a path can have thousands of segments.
 *
 * @param path - name of the root in the outputs
 * @param emptyDirs - false omits subfolders that had no entries, but like Kubo not their parents
 * @returns the node of the root
 */
export function* foldersBottomUp(
  root: Folder,
  path: string,
  emptyDirs: boolean
): Generator<CompleteFolder, DagNode, DagNode> {
  const above: OpenFolder[] = []
  let current = opened(root, '', path)
  for (;;) {
    const inner = nextFolder(current, emptyDirs)
    if (inner !== undefined) {
      above.push(current)
      current = inner
      continue
    }
    const node = yield current
    const parent = above.pop()
    if (parent === undefined) return node
    parent.children.set(current.name, node)
    current = parent
  }
}

function opened(folder: Folder, name: string, path: string): OpenFolder {
  const rest = sortByName([...folder.children], ([name]) => name).values()
  return { path, name, rest, children: new Map(), metadata: folder.metadata }
}

/** Returns the next subfolder, and copies the nodes before it to `children`. */
function nextFolder({ path, rest, children }: OpenFolder, emptyDirs: boolean): OpenFolder | undefined {
  for (let next = rest.next(); next.done !== true; next = rest.next()) {
    const [name, child] = next.value
    if (!(child instanceof Folder)) children.set(name, child)
    else if (emptyDirs || child.children.size > 0) return opened(child, name, outputName(path, [name]))
  }
  return undefined
}

function pathConflict(path: readonly string[]): ClusterError {
  return new ClusterError('ERR_BAD_REQUEST', `${JSON.stringify(path.join('/'))} is to be both a file and a folder`)
}
