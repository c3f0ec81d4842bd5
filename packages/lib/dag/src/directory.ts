import { ClusterError } from '@ipfs-cluster/api'
import { outputName } from './entry-path.ts'
import { sortByName } from './unixfs/directory.ts'
import type { FileMetadata } from './metadata.ts'
import type { DagNode } from './unixfs/nodes.ts'

/** A directory that is not complete. Holds its subdirectories, and of files and symlinks their links only. */
export class Directory {
  readonly children = new Map<string, DagNode | Directory>()
  metadata: FileMetadata = {}

  /**
   * Returns the subdirectory at a path. Creates it and its parents if necessary.
   *
   * @throws ClusterError `ERR_BAD_REQUEST` if one of them is a file
   */
  directory(path: readonly string[]): Directory {
    return path.reduce<Directory>((directory, name) => {
      const child = directory.children.get(name) ?? new Directory()
      if (!(child instanceof Directory)) throw pathConflict(path)
      directory.children.set(name, child)
      return child
    }, this)
  }

  /**
   * Adds a file or symlink. Replaces one with the same name, as in the Go release.
   *
   * @throws ClusterError `ERR_BAD_REQUEST` if a directory has that name
   */
  put(path: readonly string[], node: DagNode): void {
    const directory = this.directory(path.slice(0, -1))
    const name = path.at(-1) ?? ''
    if (directory.children.get(name) instanceof Directory) throw pathConflict(path)
    directory.children.set(name, node)
  }
}

/** A directory whose children are all built. */
export interface CompleteDirectory {
  /** Name in the outputs. */
  readonly path: string
  readonly children: ReadonlyMap<string, DagNode>
  readonly metadata: FileMetadata
}

/** A directory whose children are being built. */
interface OpenDirectory extends CompleteDirectory {
  readonly name: string
  /** Children that are not built yet, sorted by name. */
  readonly rest: Iterator<[string, DagNode | Directory]>
  readonly children: Map<string, DagNode>
}

/**
 * Yields the directories of a tree, subdirectories first, sorted by name. The caller passes the node of each directory to `next`.
 * Not recursive, since a path can have thousands of segments.
 *
 * @param path - name of the root in the outputs
 * @param emptyDirs - false omits subdirectories that had no entries, but like Kubo not their parents
 * @returns the node of the root
 */
export function* directoriesBottomUp(
  root: Directory,
  path: string,
  emptyDirs: boolean
): Generator<CompleteDirectory, DagNode, DagNode> {
  const above: OpenDirectory[] = []
  let current = opened(root, '', path)
  for (;;) {
    const inner = nextDirectory(current, emptyDirs)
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

function opened(directory: Directory, name: string, path: string): OpenDirectory {
  const rest = sortByName([...directory.children], ([name]) => name).values()
  return { path, name, rest, children: new Map(), metadata: directory.metadata }
}

/** Returns the next subdirectory, and copies the nodes before it to `children`. */
function nextDirectory({ path, rest, children }: OpenDirectory, emptyDirs: boolean): OpenDirectory | undefined {
  for (let next = rest.next(); next.done !== true; next = rest.next()) {
    const [name, child] = next.value
    if (!(child instanceof Directory)) children.set(name, child)
    else if (emptyDirs || child.children.size > 0) return opened(child, name, outputName(path, [name]))
  }
  return undefined
}

function pathConflict(path: readonly string[]): ClusterError {
  return new ClusterError('ERR_BAD_REQUEST', `${JSON.stringify(path.join('/'))} cannot be both a file and a directory`)
}
